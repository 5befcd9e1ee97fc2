#include "node/apps/assignments/review_request.h"

#include "node/api/edit_request.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/impact.h"
#include "node/report/reviews.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

void review_request_init(struct review_request *out, const struct request *request,
                         const struct doc *doc, const struct summary *summary)
{
    struct doc *unfinished = edit_request_preview(request->backend, review_id(doc_origin(doc)));
    *out = (struct review_request){
        .request = request,
        .doc = doc,
        .summary = summary,
        .review = unfinished ? unfinished : reviews_find(request->backend, doc_origin(doc)),
        .unfinished = unfinished,
        .ledger = summary ? classes_find(request->backend, doc->id) : NULL,
        .by = request->viewer.name[0] ? request->viewer.name : NULL,
        .students.kind = NAMES_PROJECTS,
        .response = BUF_INIT};
    json_out_init(&out->out, &out->response);
    json_out_open_object(&out->out);
    const struct assignment *assignment = out->ledger ? out->ledger->assignment : NULL;
    for (size_t i = 0; assignment && i < assignment->student_count; i++)
        names_add(&out->students, assignment->students[i].project, assignment->students[i].name);
    if (summary && !assignment)
        names_add_projects(&out->students, summary);
}

void review_request_fini(struct review_request *self)
{
    doc_free(self->unfinished);
    names_fini(&self->students);
    review_change_fini(&self->change);
    opt_list_fini(&self->notes);
    buf_fini(&self->response);
}

json_t *review_request_body(const struct review_request *self, struct err *err)
{
    const struct buf *body = http_body(self->request->x);
    return json_in_saved(buf_str(body), body->len, err);
}

int review_request_check_exists(const struct review_request *self, struct err *err)
{
    const struct doc *doc = store_find(self->request->backend->config.store, self->doc->id, err);
    if (doc && !assignment_is_deleted(doc))
        return 0;
    if (!doc && err->code != ERR_NOT_FOUND)
        return err->code;
    return err_refuse(err, ERR_NOT_FOUND, "evaluation-not-found",
                      "evaluation %" PRIu64 " does not exist", self->doc->id);
}

int review_request_student(struct review_request *self, size_t *out, struct err *err)
{
    if (review_request_check_exists(self, err))
        return err->code;
    return names_find(&self->students, http_param(self->request->x, "project"), out, err);
}

struct summary_project review_request_project(const struct review_request *self, size_t student)
{
    const struct summary *summary = self->summary;
    assert(summary && student < self->students.count);
    const char *name = self->students.items[student].name;
    for (size_t p = 0; p < summary->project_count; p++)
        if (strcmp(summary->projects[p].name, name) == 0)
            return summary->projects[p];
    return (struct summary_project){
        .p = (uint32_t)summary->project_count, .name = name, .marks.scale = summary->scale};
}

struct doc *review_request_preview(const struct review_request *self)
{
    return doc_with_facts(self->review, review_id(doc_origin(self->doc)), self->change.facts,
                          self->change.count);
}

/* New criteria may change which attempts count, so the ledger is computed again. */
static void put_changed_marks(struct review_request *self)
{
    struct doc *edited = review_request_preview(self);
    size_t count;
    owned_mem struct marking *runs = classes_runs(self->request->backend, self->doc->id, &count);
    owned_ledger after;
    owned_impact changes = {0};
    struct criteria criteria;
    (void)criteria_find(&criteria, edited);
    ledger_init(&after, self->ledger->assignment, runs, count);
    ledger_weigh(&after, criteria.weight);
    impact_find(&changes, (struct impact_side){self->ledger, self->review},
                (struct impact_side){&after, edited});
    impact_put(&changes, &self->notes, &self->out);
    doc_free(edited);
}

void review_request_finish(struct review_request *self)
{
    if (self->ledger) {
        put_changed_marks(self);
    } else if (self->summary) {
        json_out_key_array(&self->out, "notes");
        for (size_t i = 0; i < self->notes.count; i++)
            json_out_str(&self->out, self->notes.items[i]);
        json_out_close_array(&self->out);
    }
    json_out_close_object(&self->out);
    if (request_is_dry_run(self->request)) {
        buf_putc(&self->response, '\n');
        http_reply_json(self->request->x, 200, &self->response);
        return;
    }
    const struct delta delta = {.id = review_id(doc_origin(self->doc)),
                                .facts = self->change.facts,
                                .fact_count = self->change.count};
    edit_request_start(self->request, &(struct mesh_edit){.deltas = {delta}},
                       buf_str(&self->response));
}
