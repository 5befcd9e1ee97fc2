#include "node/http/problem.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static const struct problem rows[] = {
#define PROBLEM(code_, status_, title_, ...)                                                       \
    {.code = (code_), .status = (status_), .title = (title_), .hint = __VA_ARGS__},
#include "node/http/problems.tbl"
#undef PROBLEM
};

const struct problem *problem_find(const char *code)
{
    for (size_t i = 0; i < countof(rows); i++)
        if (strcmp(rows[i].code, code) == 0)
            return &rows[i];
    return NULL;
}

const struct problem *problem_at(size_t at) { return at < countof(rows) ? &rows[at] : NULL; }

const struct problem *problem_of(const struct err *err)
{
    const struct problem *row = problem_find(err_name(err));
    return row ? row : problem_find(err_code_name(err->code));
}

int problem_status(const struct err *err)
{
    const struct problem *row = problem_find(err_name(err));
    return row ? row->status : err_http_status(err->code);
}

static void write_fields(struct json_out *json, const struct problem_field *fields, size_t count)
{
    json_out_key(json, "errors");
    json_out_open_array(json);
    for (size_t i = 0; i < count; i++) {
        json_out_open_object(json);
        json_out_key_str(json, "field", fields[i].field);
        json_out_key_str(json, "message", fields[i].message);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

void problem_put(struct json_out *json, const struct err *err, const char *instance)
{
    const struct problem *row = problem_of(err);
    const char *detail = err->text[0] || !row ? err->text : row->title;
    owned_buf type = BUF_INIT;
    buf_printf(&type, "/problems/%s", err_name(err));
    json_out_key_str(json, "type", buf_str(&type));
    json_out_key_str(json, "title", row ? row->title : err_name(err));
    json_out_key_int(json, "status", problem_status(err));
    json_out_key_str(json, "detail", detail);
    if (instance)
        json_out_key_str(json, "instance", instance);
    json_out_key_str(json, "code", err_name(err));
    if (row && row->hint) {
        json_out_key_str(json, "hint", row->hint);
        json_out_key_str(json, "advice", row->advice ? row->advice : row->hint);
    }
    json_out_key_str(json, "error", detail);
}

void problem_write(struct buf *out, const struct err *err, const char *instance,
                   const struct problem_field *fields, size_t field_count)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    problem_put(&json, err, instance);
    if (field_count > 0)
        write_fields(&json, fields, field_count);
    json_out_close_object(&json);
    buf_putc(out, '\n');
}

static void escape_html(struct buf *out, const char *text)
{
    for (; *text; text++) {
        if (*text == '<')
            buf_puts(out, "&lt;");
        else if (*text == '&')
            buf_puts(out, "&amp;");
        else
            buf_putc(out, *text);
    }
}

static void put_element(struct buf *out, const char *tag, const char *text)
{
    if (!text || !text[0])
        return;
    buf_printf(out, "<%s>", tag);
    escape_html(out, text);
    buf_printf(out, "</%s>", tag);
}

static void put_page(struct buf *out, const struct problem *row, const char *detail)
{
    buf_puts(out, "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">"
                  "<meta name=\"viewport\" content=\"width=device-width\">"
                  "<meta name=\"color-scheme\" content=\"light dark\">");
    put_element(out, "title", row->title);
    buf_puts(out, "<main style=\"font: 1rem/1.5 system-ui; max-width: 40rem; margin: 3rem auto; "
                  "overflow-wrap: anywhere\">");
    put_element(out, "h1", row->title);
    put_element(out, "p", detail);
    put_element(out, "p", row->hint);
    buf_printf(out,
               "<p><a href=\"/\">testmesh</a>, HTTP status %d, code <code>%s</code></p>"
               "</main></html>\n",
               row->status, row->code);
}

void problem_page(struct buf *out, const struct problem *row) { put_page(out, row, NULL); }

void problem_write_page(struct buf *out, const struct err *err)
{
    assert(problem_of(err));
    put_page(out, problem_of(err), err->text);
}
