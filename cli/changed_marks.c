/* Compares the marks as they are shown. An adjusted mark stays, so its row says so. With
 * criteria, a row has the totals, or the tests' marks if there is no total. */
#include "cli/changed_marks.h"

#include "cli/client.h"
#include "cli/points.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

#define NAME_SHOWN 100

static json_t *fetch_document(struct http_client *http, const char *id, struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    return client_get_json(http, path, err);
}

static void put_mark(const json_t *project, const char *key, struct buf *out)
{
    double mark = json_in_real(project, key, -1);
    if (mark >= 0)
        text_mark(mark, out);
    else
        buf_puts(out, "no mark");
}

static void put_row(const char *name, const json_t *earlier, const json_t *project, struct buf *out)
{
    owned_buf before = BUF_INIT;
    owned_buf after = BUF_INIT;
    bool has_total = points_have_total(earlier) || points_have_total(project);
    put_mark(earlier, has_total ? "mark" : "nota", &before);
    put_mark(project, has_total ? "mark" : "nota", &after);
    if (strcmp(buf_str(&before), buf_str(&after)) == 0)
        return;
    buf_puts(out, "  ");
    text_safe(json_in_str(project, "display_name", name), NAME_SHOWN, out);
    buf_puts(out, points_have_criteria(project) && !has_total ? ": " POINTS_TESTS_MARK " " : ": ");
    buf_printf(out, "%s -> %s", buf_str(&before), buf_str(&after));
    if (points_are_incomplete(project)) {
        buf_puts(out, "; the total is incomplete");
    } else if (!has_total && json_is_number(json_object_get(project, "mark"))) {
        buf_puts(out, "; stays adjusted to ");
        put_mark(project, "mark", out);
    }
    buf_putc(out, '\n');
}

void changed_marks_print(struct http_client *http, const char *earlier_id, const char *id)
{
    struct err err = ERR_INIT;
    owned_json *earlier = fetch_document(http, earlier_id, &err);
    owned_json *now = earlier != NULL ? fetch_document(http, id, &err) : NULL;
    owned_buf rows = BUF_INIT;
    const char *name;
    const json_t *project;
    if (now == NULL)
        (void)fprintf(stderr, "testmesh: warning: the marks cannot be compared: %s\n", err.text);
    if (strcmp(json_in_str(now, "status", ""), "done") != 0 || json_in_str(now, "withheld", NULL))
        return;
    json_object_foreach(json_object_get(now, "projects"), name, project)
        put_row(name, json_object_get(json_object_get(earlier, "projects"), name), project, &rows);
    printf("\n%s\n", rows.len > 0 ? "changed marks:" : "no mark has changed");
    verb_print(&rows);
}
