/* review: the routes that adjust a mark by hand, and rename an evaluation. Both changes are stored
 * in a separate document, the "review", which an evaluation shares with its reruns. */
#include "node/marks/review.h"
#include "node/apps/assignments/handlers.h"

#include "node/api/edit_request.h"
#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/classes.h"
#include "node/marks/mark.h"
#include "node/marks/names.h"
#include "node/report/document.h"
#include "node/report/reviews.h"
#include "node/report/viewing.h"
#include "node/request/lookup.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

/* ---- storing a change ------------------------------------------------------------------------ */

static void store_change(const struct request *request, const struct doc *doc,
                         const struct review_change *change, const struct buf *response)
{
    const struct delta delta = {
        .id = review_id(doc_origin(doc)), .facts = change->facts, .fact_count = change->count};
    edit_request_start(request, &(struct mesh_edit){.deltas = {delta}}, buf_str(response));
}

/* Refuses while a node of an older release is in the mesh: it would replicate the change, but serve
 * results without it. */
static int check_releases(const struct request *request, const char *what, struct err *err)
{
    struct swim_view older;
    if (!host_find_older(request->backend->config.host, REVIEW_VERSION, &older))
        return 0;
    return err_refuse(err, ERR_UNAVAILABLE, "mesh-upgrading",
                      "%s runs an earlier release, which does not support %s", older.member.address,
                      what);
}

/* Returns owned, or NULL. */
static json_t *read_body(const struct request *request, struct err *err)
{
    const struct buf *body = http_body(request->x);
    return json_in_saved(buf_str(body), body->len, err);
}

/* ---- marks ----------------------------------------------------------------------------------- */

/* A deletion erases the adjustments, and may have come while the view was made. */
static int check_exists(const struct request *request, uint64_t id, struct err *err)
{
    const struct doc *doc = store_find(request->backend->config.store, id, err);
    if (doc && !assignment_is_deleted(doc))
        return 0;
    if (!doc && err->code != ERR_NOT_FOUND)
        return err->code;
    return err_refuse(err, ERR_NOT_FOUND, "evaluation-not-found",
                      "evaluation %" PRIu64 " does not exist", id);
}

/* Finds the project that the URL names. The summary of a class lacks students without an attempt,
 * so the roster is searched, and `absent` is filled in and returned for them. Returns NULL on
 * error. */
static const struct summary_project *find_project(const struct request *request,
                                                  const struct summary *summary,
                                                  struct summary_project *absent, struct err *err)
{
    if (check_exists(request, summary->id, err))
        return NULL;
    const char *wanted = http_param(request->x, "project");
    const struct ledger *ledger = classes_find(request->backend, summary->id);
    if (!ledger)
        return names_project(summary, wanted, err);
    const struct assignee *students = ledger->assignment->students;
    owned_names names = {.kind = NAMES_PROJECTS};
    size_t at = 0;
    for (size_t i = 0; i < ledger->assignment->student_count; i++)
        names_add(&names, students[i].project, students[i].name);
    if (names_find(&names, wanted, &at, err))
        return NULL;
    for (size_t p = 0; p < summary->project_count; p++)
        if (strcmp(summary->projects[p].name, students[at].project) == 0)
            return &summary->projects[p];
    *absent = (struct summary_project){.p = (uint32_t)summary->project_count,
                                       .name = students[at].project,
                                       .marks.scale = summary->scale};
    return absent;
}

/* Writes nothing unless `id` is an assignment. */
static void put_changes(const struct backend *backend, uint64_t id,
                        const struct review_change *change, struct json_out *out)
{
    const struct ledger *ledger = classes_find(backend, id);
    if (!ledger)
        return;
    const struct doc *review = reviews_find(backend, id);
    struct doc *edited = doc_with_facts(review, review_id(id), change->facts, change->count);
    owned_impact changes = {0};
    impact_find(&changes, (struct impact_side){ledger, review},
                (struct impact_side){ledger, edited});
    impact_put(&changes, &(struct opt_list){0}, out);
    doc_free(edited);
}

/* Stores an adjustment and responds. A NULL `adjustment` removes the project's adjustment. */
static void adjust_mark(const struct request *request, const struct doc *doc,
                        const struct summary_project *project, struct adjustment *adjustment)
{
    owned_review_change change = {0};
    owned_buf response = BUF_INIT;
    struct json_out out;
    review_adjust(reviews_find(request->backend, doc_origin(doc)), project->name, adjustment,
                  clock_wall_ms(), &change);
    json_out_init(&out, &response);
    json_out_open_object(&out);
    json_out_key_str(&out, "project", project->name);
    document_put_mark(&out, "nota", mark_has_nota(project), project->marks.nota_e5);
    json_out_key_uint(&out, "scale", project->marks.scale);
    if (adjustment) {
        adjustment->at_ms = change.facts[0].rev;
        adjustment_put(adjustment, false, false, &out);
    }
    put_changes(request->backend, doc->id, &change, &out);
    json_out_close_object(&out);
    if (request_is_dry_run(request)) {
        buf_putc(&response, '\n');
        http_reply_json(request->x, 200, &response);
        return;
    }
    log_info("mark_adjusted", "id=%" PRIu64 " project=%" PRIu32 " removed=%d peer=%s user=%s",
             doc->id, project->p, !adjustment, http_peer(request->x),
             request->viewer.name[0] ? request->viewer.name : "anonymous");
    store_change(request, doc, &change, &response);
}

static void put_mark(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    owned_adjustment adjustment = {0};
    const char *by = request->viewer.name[0] ? request->viewer.name : NULL;
    struct summary_project absent;
    const struct summary_project *project = find_project(request, &view->summary, &absent, &err);
    owned_json *body = project ? read_body(request, &err) : NULL;
    if (!body || adjustment_read(&adjustment, body, project, by, &err) ||
        check_releases(request, "adjusted marks", &err))
        http_reply_problem(request->x, &err);
    else
        adjust_mark(request, view->doc, project, &adjustment);
}

static void delete_mark(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    struct summary_project absent;
    const struct summary_project *project = find_project(request, &view->summary, &absent, &err);
    if (project)
        adjust_mark(request, view->doc, project, NULL);
    else
        http_reply_problem(request->x, &err);
}

void review_put_mark(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, put_mark);
}

void review_delete_mark(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, delete_mark);
}

void review_preview(struct http_exchange *x, void *arg)
{
    const struct route *route = http_route_data(x);
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    if (ledger)
        lookup_id(&request, ledger->assignment->id, route->with_doc);
    else
        http_reply_problem(x, &err);
}

/* ---- the name -------------------------------------------------------------------------------- */

static int check_name(const char *name, struct err *err)
{
    if (name[strspn(name, " \t\r\n")] != '\0' && strlen(name) <= DOC_NAME_MAX)
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                      "name must be a text of 1 to %d bytes", DOC_NAME_MAX);
}

void review_put_name(const struct request *request, const struct doc *doc)
{
    struct err err = ERR_INIT;
    owned_json *body = read_body(request, &err);
    const char *name = json_in_str(body, "name", "");
    if (!body || check_name(name, &err) || check_releases(request, "renaming", &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    owned_review_change change = {0};
    owned_buf response = BUF_INIT;
    struct json_out out;
    char id[ID_EVAL_TEXT];
    review_rename(reviews_find(request->backend, doc_origin(doc)), name, clock_wall_ms(), &change);
    json_out_init(&out, &response);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(doc->id, id));
    json_out_key_str(&out, "name", name);
    json_out_close_object(&out);
    store_change(request, doc, &change, &response);
}
