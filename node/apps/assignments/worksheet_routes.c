/* POST /evaluation/<id>/worksheet takes the table of students that a course platform has exported,
 * and returns it with the marks filled in. With ?report=1 it returns a JSON report on the
 * changes. */
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/pairing.h"
#include "node/apps/exports/worksheet.h"
#include "node/http/media.h"
#include "node/http/multipart.h"
#include "node/report/matrix_reader.h"
#include "node/report/writer.h"
#include "proto/base/mem.h"

#include <string.h>

/* ---- the request ----------------------------------------------------------------------------- */

static const char form_type[] = "multipart/form-data";

struct sheet_request {
    struct buf table;
    struct buf groups;
    const struct roster_class *people; /* of an assignment; else NULL */
    bool has_groups;
    uint32_t out_of; /* the maximum mark in hundredths; 0: not given */
    int64_t is_report, keeps_marks, is_forced;
};

static void request_fini(struct sheet_request *self)
{
    buf_fini(&self->table);
    buf_fini(&self->groups);
}

static int take_fields(struct multipart *parts, const struct buf *body, struct sheet_request *out,
                       struct err *err)
{
    struct buf *field = NULL;
    bool has_table = false;
    for (size_t at = 0; at < body->len;) {
        struct multipart_out event;
        multipart_step(parts, body->data + at, body->len - at, &event);
        at += event.used;
        if (event.event == MULTIPART_BAD)
            return err_refuse(err, ERR_INVALID, event.reason, "the form is not valid");
        if (event.event == MULTIPART_PART) {
            const char *name = buf_str(&parts->name);
            field = strcmp(name, "worksheet") == 0 ? &out->table
                    : strcmp(name, "groups") == 0  ? &out->groups
                                                   : NULL;
            has_table |= field == &out->table;
            out->has_groups |= field == &out->groups;
        } else if (event.event == MULTIPART_DATA && field) {
            buf_append(field, event.data, event.data_len);
        }
    }
    const char *reason = multipart_finish(parts);
    if (reason)
        return err_refuse(err, ERR_INVALID, reason, "the form is incomplete");
    return has_table ? 0
                     : err_refuse(err, ERR_INVALID, "worksheet-missing",
                                  "the form has no field \"worksheet\"");
}

/* The fields of a form; any other body is the worksheet itself. */
static int read_body(const struct http_exchange *x, struct sheet_request *out, struct err *err)
{
    char boundary[MEDIA_BOUNDARY_MAX + 1];
    struct multipart parts = {0};
    const struct buf *body = http_body(x);
    if (!http_is_type(x, form_type)) {
        buf_append(&out->table, buf_str(body), body->len);
        return 0;
    }
    if (!media_boundary(http_header(x, "content-type"), boundary))
        return err_refuse(err, ERR_INVALID, "form-boundary", "%s needs a boundary", form_type);
    multipart_init(&parts, boundary, 64);
    int rc = take_fields(&parts, body, out, err);
    multipart_fini(&parts);
    return rc;
}

static int read_request(const struct http_exchange *x, const struct summary *summary,
                        struct sheet_request *out, struct err *err)
{
    if (http_query_int(x, "report", 0, 0, 1, &out->is_report, err) ||
        http_query_int(x, "keep_marks", 0, 0, 1, &out->keeps_marks, err) ||
        http_query_int(x, "force", 0, 0, 1, &out->is_forced, err) ||
        (http_query(x, "out_of") && writer_out_of(x, summary, &out->out_of, err)))
        return err->code;
    return read_body(x, out, err);
}

static int read_groups(const struct sheet_request *request, const struct columns *columns,
                       struct groups *out, struct err *err)
{
    if (!request->has_groups)
        return 0;
    if (columns->platform != PLATFORM_CANVAS)
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-groups",
                          "a file of groups needs Canvas's gradebook as the worksheet");
    return groups_read(out, buf_str(&request->groups), request->groups.len, err);
}

/* ---- the response ---------------------------------------------------------------------------- */

static const struct {
    const char *key;
    enum worksheet_kind kind;
    bool has_marks; /* its items are objects, else strings */
} lists[] = {
    {"warnings", WORKSHEET_WARNING, false},
    {"changed", WORKSHEET_CHANGED, true},
    {"kept", WORKSHEET_KEPT, true},
    {"excused", WORKSHEET_EXCUSED, true},
    {"locked", WORKSHEET_LOCKED, true},
    {"capped", WORKSHEET_CAPPED, true},
    {"without_row", WORKSHEET_NO_ROW, false},
    {"without_mark", WORKSHEET_NO_MARK, false},
    {"without_project", WORKSHEET_NO_PROJECT, false},
};

static void put_note(struct json_out *out, const struct worksheet_note *note, bool has_marks)
{
    if (!has_marks) {
        json_out_str(out, note->text);
        return;
    }
    json_out_open_object(out);
    json_out_key_str(out, "student", note->text);
    json_out_key_str(out, "cell", note->cell);
    json_out_key_str(out, "mark", note->mark);
    json_out_close_object(out);
}

static void put_report(const struct sheet *sheet, const struct columns *columns,
                       const struct worksheet_report *report, struct buf *text)
{
    struct json_out out;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "filled", report->filled);
    json_out_key_uint(&out, "dated", report->dated);
    json_out_key_bool(&out, "partial", columns->section != SHEET_NONE);
    json_out_key_real(&out, "out_of", report->out_of / 100.0, 2);
    json_out_key_str(&out, "column", sheet_text(sheet, sheet->head, columns->mark));
    json_out_key_str(
        &out, "comments",
        columns->comments == SHEET_NONE ? NULL : sheet_text(sheet, sheet->head, columns->comments));
    json_out_key_uint(&out, "kept_comments", report->kept_comments);
    for (size_t l = 0; l < countof(lists); l++) {
        json_out_key_array(&out, lists[l].key);
        for (size_t i = 0; i < report->note_count; i++)
            if (report->notes[i].kind == lists[l].kind)
                put_note(&out, &report->notes[i], lists[l].has_marks);
        json_out_close_array(&out);
    }
    json_out_close_object(&out);
    buf_putc(text, '\n');
}

/* Appends the filled worksheet or the report. */
static int fill_worksheet(const struct sheet_request *request, const char *column,
                          struct view *view, const struct matrix *matrix, struct buf *to,
                          struct err *err)
{
    owned_sheet sheet = {0};
    owned_groups groups = {0};
    struct columns columns;
    struct worksheet_report report;
    struct worksheet_spec spec = {.gradebook = {.summary = matrix->summary,
                                                .matrix = matrix,
                                                .scores = view_scores(view),
                                                .out_of = request->out_of},
                                  .groups = request->has_groups ? &groups : NULL,
                                  .people = request->people,
                                  .gaps = view->gaps,
                                  .keeps_marks = request->keeps_marks};
    gradebook_set_time(&spec.gradebook, clock_wall_ms());
    if (gradebook_check_gaps(view->gaps, request->is_forced, err) ||
        sheet_read(&sheet, buf_str(&request->table), request->table.len, err) ||
        columns_find(&columns, &sheet, column, err) || read_groups(request, &columns, &groups, err))
        return err->code;
    worksheet_fill(&sheet, &columns, &spec, &report);
    if (request->is_report)
        put_report(&sheet, &columns, &report, to);
    else
        worksheet_put(&sheet, &columns, &report, to);
    worksheet_report_fini(&report);
    return 0;
}

static void respond_worksheet(struct http_exchange *x, struct view *view,
                              const struct matrix *matrix, const void *people)
{
    struct err err = ERR_INIT;
    struct sheet_request request = {.people = people};
    owned_buf text = BUF_INIT;
    if (read_request(x, matrix->summary, &request, &err) ||
        fill_worksheet(&request, http_query(x, "column"), view, matrix, &text, &err))
        http_reply_problem(x, &err);
    else
        http_reply_take(x, 200, request.is_report ? "application/json" : "text/csv", &text);
    request_fini(&request);
}

void worksheet_post(const struct request *request, const struct doc *doc)
{
    const struct ledger *ledger = classes_find(request->backend, doc->id);
    matrix_read(request, doc, AUDIENCE_PUBLISHED, respond_worksheet,
                ledger ? pairing_class(ledger->assignment) : NULL);
}
