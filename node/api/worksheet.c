/* worksheet: POST /evaluation/<id>/worksheet: a course's own worksheet comes back with the marks.
 */
#include "node/marks/worksheet.h"
#include "node/api/cells.h"
#include "node/api/telling.h"
#include "node/http/media.h"
#include "node/http/multipart.h"

#include <string.h>

/* ---- the table in the request ---------------------------------------------------------------- */

static const char form_type[] = "multipart/form-data";

static int take_field(struct multipart *parts, const struct buf *body, struct buf *out,
                      struct err *err)
{
    bool is_asked = false, is_found = false;
    for (size_t at = 0; at < body->len;) {
        struct multipart_out event;
        multipart_step(parts, body->data + at, body->len - at, &event);
        at += event.used;
        if (event.event == MULTIPART_BAD)
            return err_refuse(err, ERR_INVALID, event.reason, "the form is not valid");
        if (event.event == MULTIPART_PART) {
            is_asked = strcmp(buf_str(&parts->name), "worksheet") == 0;
            is_found |= is_asked;
        } else if (event.event == MULTIPART_DATA && is_asked) {
            buf_append(out, event.data, event.data_len);
        }
    }
    const char *reason = multipart_finish(parts);
    if (reason)
        return err_refuse(err, ERR_INVALID, reason, "the form is incomplete");
    return is_found ? 0
                    : err_refuse(err, ERR_INVALID, "worksheet-missing",
                                 "the form has no field \"worksheet\"");
}

/* The field of a form, or the body itself. */
static int take_table(const struct http_exchange *x, struct buf *out, struct err *err)
{
    char boundary[MEDIA_BOUNDARY_MAX + 1];
    struct multipart parts = {0};
    const struct buf *body = http_body(x);
    if (!http_is_type(x, form_type)) {
        buf_append(out, buf_str(body), body->len);
        return 0;
    }
    if (!media_boundary(http_header(x, "content-type"), boundary))
        return err_refuse(err, ERR_INVALID, "form-boundary", "%s needs a boundary", form_type);
    multipart_init(&parts, boundary, 64);
    int rc = take_field(&parts, body, out, err);
    multipart_fini(&parts);
    return rc;
}

/* ---- the answer ------------------------------------------------------------------------------ */

static void put_names(struct json_out *out, const char *key, const char *const *names, size_t count)
{
    json_out_key(out, key);
    json_out_open_array(out);
    for (size_t i = 0; i < count; i++)
        json_out_str(out, names[i]);
    json_out_close_array(out);
}

static void put_report(const struct sheet *sheet, const struct worksheet_columns *columns,
                       const struct worksheet_report *report, struct buf *text)
{
    struct json_out out;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "filled", report->filled);
    json_out_key_str(&out, "column", sheet_text(sheet, sheet->head, columns->mark));
    json_out_key_str(&out, "comments",
                     columns->comments == WORKSHEET_NONE
                         ? NULL
                         : sheet_text(sheet, sheet->head, columns->comments));
    json_out_key_uint(&out, "kept_comments", report->kept_comments);
    put_names(&out, "without_row", report->no_row, report->no_row_count);
    put_names(&out, "without_mark", report->no_mark, report->no_mark_count);
    put_names(&out, "without_project", report->no_project, report->no_project_count);
    json_out_close_object(&out);
    buf_putc(text, '\n');
}

/* Reads what the query asks for. */
static int read_query(const struct http_exchange *x, const struct summary *summary,
                      uint32_t *out_of, int64_t *is_report, struct err *err)
{
    *out_of = 0;
    int rc = http_query_int(x, "report", 0, 0, 1, is_report, err);
    return rc || !http_query(x, "out_of") ? rc : telling_out_of(x, summary, out_of, err);
}

static void answer(struct http_exchange *x, const struct doc *doc, const struct matrix *matrix)
{
    struct err err = ERR_INIT;
    struct worksheet_columns columns;
    struct worksheet_report report;
    owned_buf table = BUF_INIT;
    owned_buf text = BUF_INIT;
    owned_sheet sheet = {0};
    int64_t is_report;
    struct gradebook gradebook = {.summary = matrix->summary,
                                  .matrix = matrix,
                                  .grading = doc->req ? doc->req->grading : NULL};
    if (read_query(x, matrix->summary, &gradebook.out_of, &is_report, &err) ||
        take_table(x, &table, &err) || sheet_read(&sheet, buf_str(&table), table.len, &err) ||
        worksheet_find(&sheet, http_query(x, "column"), &columns, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    worksheet_fill(&sheet, &columns, &gradebook, &report);
    if (is_report)
        put_report(&sheet, &columns, &report, &text);
    else
        sheet_write(&sheet, &text);
    worksheet_report_fini(&report);
    http_reply_take(x, 200, is_report ? "application/json" : "text/csv", &text);
}

static void on_found(struct api *api, struct http_exchange *x, const struct doc *doc,
                     uint64_t stale_ms)
{
    (void)stale_ms;
    cells_read(api, x, doc, answer);
}

void worksheet_post(struct http_exchange *x, void *arg) { lookup_evaluation(arg, x, on_found); }
