/* criteria_routes: the routes that set the criteria of a class or an assignment, and give points
 * for them, to one student or from a table. */
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/review_request.h"
#include "node/apps/exports/points_table.h"
#include "node/http/problem.h"
#include "node/marks/mark.h"
#include "node/marks/points.h"
#include "node/report/document.h"
#include "node/report/viewing.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>

static void finish(struct review_request *self, const char *what)
{
    if (!request_is_dry_run(self->request))
        log_info("marked_by_hand", "id=%" PRIu64 " what=%s changes=%zu peer=%s user=%s",
                 self->doc->id, what, self->change.count, http_peer(self->request->x),
                 self->by ? self->by : "anonymous");
    review_request_finish(self);
}

/* ---- criteria -------------------------------------------------------------------------------- */

static int read_criteria(const struct review_request *self, struct criteria *out, struct err *err)
{
    owned_json *body = review_request_body(self, err);
    return body ? criteria_read(out, body, err) : err->code;
}

static void note_uncounted_points(struct review_request *self, const struct criteria *criteria)
{
    struct criteria former;
    owned_buf names = BUF_INIT;
    (void)criteria_find(&former, self->review);
    for (size_t i = 0; i < former.count; i++)
        if (i != former.tests && !criteria_named(criteria, former.items[i].name))
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", former.items[i].name);
    owned_mem char *note = mem_printf(
        "Any points for %s are kept, and count again if you set that name again.", buf_str(&names));
    if (names.len > 0)
        opt_list_add(&self->notes, note);
}

static void store_criteria(struct review_request *self, const struct criteria *criteria)
{
    criteria_store(criteria, self->review, self->by, clock_wall_ms(), &self->change);
    criteria_put(criteria, false, &self->out);
    note_uncounted_points(self, criteria);
    finish(self, "criteria");
}

static void put_criteria(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    struct criteria criteria;
    owned_review_request self;
    review_request_init(&self, request, view->doc, &view->summary);
    if (review_request_check_exists(&self, &err) || read_criteria(&self, &criteria, &err))
        http_reply_problem(request->x, &err);
    else
        store_criteria(&self, &criteria);
}

static void delete_criteria(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    owned_review_request self;
    review_request_init(&self, request, view->doc, &view->summary);
    if (review_request_check_exists(&self, &err))
        http_reply_problem(request->x, &err);
    else
        store_criteria(&self, &(struct criteria){0});
}

void criteria_put_all(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, put_criteria);
}

void criteria_delete_all(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, delete_criteria);
}

/* ---- points ---------------------------------------------------------------------------------- */

struct points_request {
    struct review_request base;
    struct criteria criteria;
    struct points_edit edit;
};

static void points_request_fini(struct points_request *self)
{
    points_edit_fini(&self->edit);
    review_request_fini(&self->base);
}
#define owned_points_request __attribute__((cleanup(points_request_fini))) struct points_request

/* `out` needs points_request_fini() even on failure. */
static int points_request_init(struct points_request *out, const struct request *request,
                               const struct view *view, struct err *err)
{
    review_request_init(&out->base, request, view->doc, &view->summary);
    (void)criteria_find(&out->criteria, out->base.review);
    out->edit = (struct points_edit){.review = out->base.review,
                                     .subject = doc_origin(view->doc),
                                     .criteria = &out->criteria,
                                     .by = out->base.by,
                                     .now_ms = clock_wall_ms()};
    return review_request_check_exists(&out->base, err) || criteria_require(&out->criteria, err)
               ? err->code
               : 0;
}

/* Finds the time of the attempt with this number, or else of the one that counts. It is 0 outside
 * an assignment, and for a student without an attempt. */
static int find_attempt(const struct ledger *ledger, size_t student, const json_t *number,
                        uint64_t *out_ms, struct err *err)
{
    const struct ledger_row *row = ledger ? &ledger->rows[student] : NULL;
    const struct ledger_attempt *attempt = row ? row->counted : NULL;
    if (row && number && !json_is_null(number)) {
        uint32_t e5;
        if (!criteria_read_number(number, UINT32_MAX, &e5) || e5 == 0 || e5 % 100000 != 0 ||
            e5 / 100000 > row->attempt_count)
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-points",
                              "attempt must be the number of one of the student's %zu attempts",
                              row->attempt_count);
        attempt = &row->attempts[e5 / 100000 - 1];
    }
    *out_ms = attempt ? attempt->files->hand_in.at_ms : 0;
    return 0;
}

static int give_points(void *arg, size_t student, const json_t *body, struct err *err)
{
    struct points_request *self = arg;
    const struct names_item *item = &self->base.students.items[student];
    struct points_student whose = {.project = item->name,
                                   .name = names_label(&self->base.students, item)};
    if (find_attempt(self->base.ledger, student, json_object_get(body, "attempt"),
                     &whose.attempt_ms, err))
        return err->code;
    if (!self->base.ledger && student < self->base.summary->project_count)
        whose.attempt_ms = self->base.summary->projects[student].files_id;
    return points_change(&self->edit, whose, body, &self->base.change, err);
}

static int read_points(struct points_request *self, size_t student, struct err *err)
{
    static const char *const fields[] = {"points", "comments", "seen", "attempt"};
    owned_json *body = review_request_body(&self->base, err);
    if (!body || give_points(self, student, body, err))
        return err->code;
    size_t known = 0;
    for (size_t i = 0; i < countof(fields); i++)
        known += json_object_get(body, fields[i]) != NULL;
    if (self->base.change.count + self->edit.conflicts > 0 && known == json_object_size(body))
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-points",
                      "the request must name a criterion in points or comments, and its only "
                      "other fields are seen and attempt");
}

/* The first conflict is the problem's detail, and the others are its notes. */
static void refuse_conflicts(const struct points_edit *edit, struct http_exchange *x)
{
    struct err err = ERR_INIT;
    owned_buf body = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &body);
    json_out_open_object(&out);
    json_out_key_array(&out, "notes");
    for (size_t i = 0; i < edit->count; i++) {
        owned_buf text = BUF_INIT;
        if (edit->differences[i].outcome != POINTS_CONFLICT)
            continue;
        points_put_conflict(&edit->differences[i], &text);
        if (!err.code) {
            (void)err_refuse(&err, ERR_CONFLICT, "points-conflict", "nothing was saved: %s",
                             text.data);
        } else {
            buf_putc(&text, '.');
            json_out_str(&out, text.data);
        }
    }
    json_out_close_array(&out);
    problem_put(&out, &err, http_path(x));
    points_put_differences(edit, POINTS_CONFLICT, "conflicts", &out);
    json_out_close_object(&out);
    buf_putc(&body, '\n');
    http_reply_take(x, problem_status(&err), PROBLEM_TYPE, &body);
}

/* Writes the student's mark and points as they will be, and notes why the points have no effect. */
static void put_student(struct points_request *self, size_t student)
{
    struct json_out *out = &self->base.out;
    struct doc *edited = review_request_preview(&self->base);
    struct summary_project project = review_request_project(&self->base, student);
    struct points *points = points_find(edited, &self->criteria, project.name);
    owned_adjustment adjustment;
    owned_buf warning = BUF_INIT;
    project.criteria = &self->criteria;
    project.points = points;
    if (review_find(edited, project.name, project.marks.scale, &adjustment)) {
        project.adjustment = &adjustment;
        opt_list_add(&self->base.notes, "The adjusted mark still counts, and not these points.");
    } else if (!mark_has_nota(&project)) {
        opt_list_add(&self->base.notes, "The points give no mark until the tests have given one.");
    }
    if (points_put_warning(&project, POINTS_OTHER_ATTEMPT, &warning))
        opt_list_add(&self->base.notes, warning.data);
    json_out_key_str(out, "project", project.name);
    json_out_key_uint(out, "scale", project.marks.scale);
    document_put_mark(out, "mark", mark_is_known(&project), mark_e5(&project));
    points_put(&project, false, out);
    points_free(points, &self->criteria);
    doc_free(edited);
}

static void put_points(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    owned_points_request self;
    size_t student;
    if (points_request_init(&self, request, view, &err) ||
        review_request_student(&self.base, &student, &err) || read_points(&self, student, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    if (self.edit.conflicts > 0) {
        refuse_conflicts(&self.edit, request->x);
        return;
    }
    put_student(&self, student);
    finish(&self.base, "points");
}

static void post_points(const struct request *request, const struct view *view)
{
    struct err err = ERR_INIT;
    const struct buf *body = http_body(request->x);
    owned_points_request self;
    struct points_table_reader table = {.criteria = &self.criteria,
                                        .names = &self.base.students,
                                        .on_row = give_points,
                                        .arg = &self,
                                        .notes = &self.base.notes};
    int rc = points_request_init(&self, request, view, &err);
    self.edit.is_table = true;
    if (rc || points_table_read(&table, buf_str(body), body->len, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    if (self.edit.conflicts > 0) {
        refuse_conflicts(&self.edit, request->x);
        return;
    }
    json_out_key_uint(&self.base.out, "rows", table.rows);
    json_out_key_uint(&self.base.out, "changed", self.base.change.count);
    points_put_differences(&self.edit, POINTS_APPLIED, "applied", &self.base.out);
    points_put_differences(&self.edit, POINTS_SKIPPED, "skipped", &self.base.out);
    finish(&self.base, "points");
}

void criteria_put_points(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, put_points);
}

void criteria_post_points(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, AUDIENCE_STAFF, post_points);
}
