/* review: the routes that adjust a mark by hand, and rename an evaluation. Both changes are stored
 * in a separate document, the "review", which an evaluation shares with its reruns. */
#include "node/marks/review.h"
#include "node/apps/assignments/handlers.h"

#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/review_request.h"
#include "node/marks/mark.h"
#include "node/report/document.h"
#include "node/report/viewing.h"
#include "node/request/lookup.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"

#include <inttypes.h>
#include <string.h>

/* ---- marks ----------------------------------------------------------------------------------- */

/* Stores an adjustment and responds. A NULL `adjustment` removes the project's adjustment. */
static void adjust_mark(struct review_request *self, size_t student, struct adjustment *adjustment)
{
    const struct summary_project project = review_request_project(self, student);
    struct json_out *out = &self->out;
    review_adjust(self->review, project.name, adjustment, clock_wall_ms(), &self->change);
    json_out_key_str(out, "project", project.name);
    document_put_mark(out, "nota", mark_has_nota(&project), project.marks.nota_e5);
    json_out_key_uint(out, "scale", project.marks.scale);
    if (adjustment) {
        adjustment->at_ms = self->change.facts[0].rev;
        adjustment_put(adjustment, false, false, out);
    }
    if (adjustment && project.standing.deduction_e5 > 0)
        opt_list_add(&self->notes, "This work was late. The adjustment replaces the whole mark, so "
                                   "nothing is deducted from it for lateness.");
    if (!request_is_dry_run(self->request))
        log_info("mark_adjusted", "id=%" PRIu64 " project=%" PRIu32 " removed=%d peer=%s user=%s",
                 self->doc->id, project.p, !adjustment, http_peer(self->request->x),
                 self->by ? self->by : "anonymous");
    review_request_finish(self);
}

static int read_adjustment(struct review_request *self, size_t student, struct adjustment *out,
                           struct err *err)
{
    const struct summary_project project = review_request_project(self, student);
    owned_json *body = review_request_body(self, err);
    return body ? adjustment_read(out, body, &project, self->by, err) : err->code;
}

static void put_mark(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    owned_adjustment adjustment = {0};
    owned_review_request self;
    size_t student;
    review_request_init(&self, request, view->doc, &view->summary);
    if (review_request_student(&self, &student, &err) ||
        read_adjustment(&self, student, &adjustment, &err))
        http_reply_problem(request->x, &err);
    else
        adjust_mark(&self, student, &adjustment);
}

static void delete_mark(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    owned_review_request self;
    size_t student;
    review_request_init(&self, request, view->doc, &view->summary);
    if (review_request_student(&self, &student, &err))
        http_reply_problem(request->x, &err);
    else
        adjust_mark(&self, student, NULL);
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
    char id[ID_EVAL_TEXT];
    owned_review_request self;
    review_request_init(&self, request, doc, NULL);
    owned_json *body = review_request_body(&self, &err);
    const char *name = json_in_str(body, "name", "");
    if (!body || check_name(name, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    review_rename(self.review, name, clock_wall_ms(), &self.change);
    json_out_key_str(&self.out, "id", id_eval_format(doc->id, id));
    json_out_key_str(&self.out, "name", name);
    review_request_finish(&self);
}
