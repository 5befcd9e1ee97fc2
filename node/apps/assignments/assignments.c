/* assignments: the staff's routes that take no form. They list, show, change and delete
 * assignments, change single students, and export the students' secret hand-in links. They read the
 * assignment's ledger, which has a row of attempts for each student. */
#include "node/api/edit_request.h"
#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/student_link.h"
#include "node/apps/exports/csv.h"
#include "node/report/document.h"
#include "node/request/auth.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static void reply_json(struct http_exchange *x, struct buf *text)
{
    buf_putc(text, '\n');
    if (!http_not_modified(x, buf_str(text)))
        http_reply_json(x, 200, text);
}

static const struct ledger_row *find_student(const struct ledger *ledger, const char *text,
                                             struct err *err)
{
    uint64_t id;
    const struct ledger_row *row = id_eval_parse(text, &id) ? ledger_find(ledger, id) : NULL;
    if (!row)
        err_refuse(err, ERR_NOT_FOUND, "student-not-found",
                   "the roster has no student with the id \"%.40s\"", text);
    return row;
}

/* Returns owned, or NULL. */
static json_t *read_body(const struct http_exchange *x, struct err *err)
{
    return json_in_saved(buf_str(http_body(x)), http_body(x)->len, err);
}

/* ---- reading --------------------------------------------------------------------------------- */

static int newest_first(const void *a, const void *b)
{
    const struct assignment *left = ((const struct assignment_shown *)a)->ledger->assignment;
    const struct assignment *right = ((const struct assignment_shown *)b)->ledger->assignment;
    if (left->created_ms != right->created_ms)
        return left->created_ms < right->created_ms ? 1 : -1;
    return (left->id < right->id) - (left->id > right->id);
}

void assignments_list(struct http_exchange *x, void *arg)
{
    size_t count, kept = 0;
    owned_mem uint64_t *ids = classes_list(arg, &count);
    owned_mem struct assignment_shown *all = mem_new_array(count + 1, sizeof *all);
    owned_buf text = BUF_INIT;
    struct json_out out;
    for (size_t i = 0; i < count; i++) {
        const struct ledger *ledger = classes_find(arg, ids[i]);
        if (ledger)
            all[kept++] = assignment_shown_of(arg, ledger);
    }
    qsort(all, kept, sizeof *all, newest_first);
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_array(&out, "items");
    for (size_t i = 0; i < kept; i++) {
        json_out_open_object(&out);
        assignment_json_head(&all[i], &out);
        json_out_close_object(&out);
    }
    json_out_close_array(&out);
    document_put_gaps(&out, gaps_of_node(backend_gap_causes(arg)));
    json_out_close_object(&out);
    reply_json(x, &text);
}

void assignments_show(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const char *student = http_query(x, "student");
    const struct ledger *ledger = assignment_in_path(&request, &err);
    const struct ledger_row *only = ledger && student ? find_student(ledger, student, &err) : NULL;
    if (!ledger || (student && !only)) {
        http_reply_problem(x, &err);
        return;
    }
    const char *of_tests = assignment_warn_of_tests(arg, ledger);
    const struct assignment_shown shown = assignment_shown_of(arg, ledger);
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    assignment_json_head(&shown, &out);
    assignment_json_students(&shown, of_tests, only, &out);
    json_out_close_object(&out);
    reply_json(x, &text);
}

/* ---- links ----------------------------------------------------------------------------------- */

static char *write_link(const struct backend *backend, const struct assignment *assignment,
                        const struct assignee *student, char out[STUDENT_LINK_TEXT])
{
    return student_link_write(&(struct student_link){assignment->id, student->id, student->epoch},
                              auth_keys(backend->config.auth), out);
}

/* Returns the URL at which students reach the mesh, without a final slash. Owned; NULL on error. */
static char *read_base_url(const struct http_exchange *x, struct err *err)
{
    const char *base = http_query(x, "base");
    if (!base)
        return http_base_url(x, "localhost");
    size_t len = strlen(base);
    if ((strncmp(base, "https://", 8) != 0 && strncmp(base, "http://", 7) != 0) ||
        strpbrk(base, "?# \r\n")) {
        err_refuse(err, ERR_INVALID, "bad-query",
                   "base: must be a URL such as https://example.org");
        return NULL;
    }
    return mem_strndup(base, len - (base[len - 1] == '/'));
}

void assignments_links(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    int64_t has_bom = 0;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    owned_mem char *base = ledger ? read_base_url(x, &err) : NULL;
    if (!base || http_query_int(x, "bom", 0, 0, 1, &has_bom, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    owned_buf text = BUF_INIT;
    struct csv csv = {.to = &text};
    static const char *const titles[] = {"name", "email", "group", "link"};
    buf_puts(&text, has_bom ? "\xef\xbb\xbf" : "");
    for (size_t i = 0; i < countof(titles); i++)
        csv_plain(&csv, titles[i]);
    csv_end_row(&csv);
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        char secret[STUDENT_LINK_TEXT];
        const struct assignee *student = &ledger->assignment->students[i];
        owned_mem char *link =
            mem_printf("%s/hand-in#%s", base, write_link(arg, ledger->assignment, student, secret));
        for (size_t m = 0; m < student->member_count; m++) {
            const char *email = student->members[m].email;
            bool is_distinct = student->is_group || (*email && strstr(student->label, email));
            csv_text(&csv, is_distinct ? student->members[m].name : student->label);
            csv_text(&csv, email);
            csv_text(&csv, student->is_group ? student->name : "");
            csv_text(&csv, link);
            csv_end_row(&csv);
        }
    }
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_take(x, 200, "text/csv; charset=utf-8", &text);
}

/* ---- changing -------------------------------------------------------------------------------- */

static void show_changed(struct assignment_request *self) { assignment_request_show(self, 200); }

static void note_open_hand_ins(struct edits *edits, struct assignment changed,
                               const struct settings *settings)
{
    uint64_t now_ms = clock_wall_ms();
    changed.settings = *settings;
    size_t extended = assignment_open_extensions(&changed, now_ms);
    if (assignment_admit(&changed, NULL, now_ms, NULL) == 0)
        edits_note(edits,
                   mem_strdup("Hand-ins are still open, so students can change their marks. "
                              "The setting \"closes\" ends hand-ins, and keeps accepted ones."));
    else if (extended > 0)
        edits_note(edits, mem_printf("Students whose extension keeps their hand-ins open: %zu.",
                                     extended));
}

void assignments_change(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    owned_json *changes = ledger ? read_body(x, &err) : NULL;
    if (!changes) {
        http_reply_problem(x, &err);
        return;
    }
    const struct assignment *assignment = ledger->assignment;
    struct settings settings = assignment->settings;
    struct assignment_request *self = assignment_request_new(&request, assignment->id);
    int rc = edits_set(&self->edits, assignment_request_doc(self), changes, &settings, &err);
    if (!rc && json_object_get(changes, "scale") && settings.scale != assignment->tests.scale)
        rc = err_refuse(&err, ERR_UNPROCESSABLE, "bad-assignment",
                        "scale can change only together with the tests");
    if (rc) {
        assignment_request_refuse(self, &err);
        return;
    }
    if (json_in_bool(changes, "published", false))
        note_open_hand_ins(&self->edits, *assignment, &settings);
    if (settings.is_published && !assignment->settings.is_published && ledger->pending > 0)
        edits_note(&self->edits,
                   mem_printf("Attempts that still wait for their mark: %zu.", ledger->pending));
    if (!self->is_dry_run)
        log_info("assignment_changed", "id=%" PRIu64 " published=%d user=%s", self->id,
                 settings.is_published, request.viewer.name);
    assignment_request_store(self, show_changed);
}

void assignments_retry(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    if (!ledger) {
        http_reply_problem(x, &err);
        return;
    }
    struct assignment_request *self = assignment_request_new(&request, ledger->assignment->id);
    edits_retry(&self->edits, assignment_request_doc(self));
    if (ledger->pending + ledger->stalled + ledger->provisional == 0)
        edits_note(&self->edits, mem_strdup("No attempt waits for a mark, so nothing runs again."));
    if (!self->is_dry_run)
        log_info("assignment_changed", "id=%" PRIu64 " retry=1 user=%s", self->id,
                 request.viewer.name);
    assignment_request_store(self, show_changed);
}

static void show_student(struct assignment_request *self)
{
    const struct backend *backend = self->pending.request.backend;
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_of_id(backend, self->id, &err);
    const struct assignee *student =
        ledger ? assignment_find(ledger->assignment, self->student) : NULL;
    if (!student) { /* students are never removed, so the assignment was deleted */
        assignment_request_refuse(self, &err);
        return;
    }
    char id[ID_EVAL_TEXT], link[STUDENT_LINK_TEXT];
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(student->id, id));
    json_out_key_str(&out, "name", student->name);
    json_out_key_str(&out, "deadline", student->extension.text);
    json_out_key_str(&out, "link", write_link(backend, ledger->assignment, student, link));
    impact_put(&self->changes, &self->edits.notes, &out);
    json_out_close_object(&out);
    assignment_request_respond(self, 200, &text);
}

void assignments_change_student(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    const struct ledger_row *row =
        ledger ? find_student(ledger, http_param(x, "student"), &err) : NULL;
    owned_json *changes = row ? read_body(x, &err) : NULL;
    if (!changes) {
        http_reply_problem(x, &err);
        return;
    }
    struct assignment_request *self = assignment_request_new(&request, ledger->assignment->id);
    self->student = row->student->id;
    if (edits_change_student(&self->edits, assignment_request_doc(self), ledger, row, changes,
                             &err)) {
        assignment_request_refuse(self, &err);
        return;
    }
    if (self->edits.count == 0 && !self->is_dry_run) { /* it only reads the link */
        show_student(self);
        return;
    }
    self->is_removal = self->edits.count == 1 && json_in_bool(changes, "revoke", false);
    if (!self->is_dry_run)
        log_info("student_changed", "id=%" PRIu64 " student=%" PRIu64 " revoked=%d user=%s",
                 self->id, self->student, json_in_bool(changes, "revoke", false),
                 request.viewer.name);
    assignment_request_store(self, show_student);
}

/* Only marks the assignment as deleted. The timer in remarker.c purges its evaluations later. */
void assignments_delete(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_in_path(&request, &err);
    if (!ledger) {
        http_reply_problem(x, &err);
        return;
    }
    uint64_t id = ledger->assignment->id;
    struct edits edits = {0};
    log_info("assignment_deleted", "id=%" PRIu64 " user=%s", id, request.viewer.name);
    edits_delete(&edits, store_find(request.backend->config.store, id, NULL));
    edit_request_delete(
        &request, &(struct delta){.id = id, .facts = edits.facts, .fact_count = edits.count}, id);
    edits_fini(&edits);
}
