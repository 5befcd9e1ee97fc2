#include "cli/edit.h"

#include "cli/assignment_text.h"
#include "cli/tabular.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

static void add_mark(struct tabular *table, const json_t *mark, const char *absent)
{
    owned_buf text = BUF_INIT;
    if (json_is_number(mark))
        text_mark(json_number_value(mark), &text);
    tabular_add(table, TEXT_PLAIN, "%s", text.len > 0 ? text.data : absent);
}

static void put_changes(const json_t *changes, struct buf *out)
{
    static const struct tabular_column columns[] = {
        {.title = "student", .kind = TABULAR_TEXT},
        {.title = "old mark", .kind = TABULAR_NUMBER},
        {.title = "new mark", .kind = TABULAR_NUMBER},
        {.title = "reason", .kind = TABULAR_NOTE},
    };
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        tabular_add(&table, TEXT_PLAIN, "%s", json_in_str(change, "name", ""));
        add_mark(&table, json_object_get(change, "old_mark"), "-");
        add_mark(&table, json_object_get(change, "new_mark"),
                 json_in_bool(change, "pending", false) ? "pending" : "-");
        tabular_add(&table, TEXT_PLAIN, "%s", json_in_str(change, "reason", ""));
    }
    tabular_put(&table, verb_width(), false, out);
}

/* The notes come last, so that a long table does not push them off the screen. */
void edit_print(const json_t *response)
{
    const json_t *changes = json_object_get(response, "changes");
    owned_buf out = BUF_INIT;
    if (json_array_size(changes) > 0)
        put_changes(changes, &out);
    else if (json_is_array(changes))
        buf_puts(&out, "no mark changes\n");
    verb_say(&out);
    edit_print_notes(response);
}

void edit_print_notes(const json_t *response)
{
    owned_buf out = BUF_INIT;
    client_put_notes(response, &out);
    verb_say(&out);
}

json_t *edit_send(struct http_client *http, const char *id, struct http_request request,
                  struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s%s", id, request.path);
    request.path = path;
    return client_ask_json(http, &request, err);
}

int edit_preview(struct http_client *http, const char *id, struct http_request request,
                 struct err *err)
{
    owned_mem char *path = mem_printf("/assignments/%s/preview%s", id, request.path);
    owned_buf last = BUF_INIT;
    request.path = path;
    owned_json *response = client_ask_json(http, &request, err);
    if (response == NULL)
        return err->code;
    edit_print(response);
    assignment_put_warnings(response, &last);
    buf_puts(&last, EDIT_DRY_RUN_LINE);
    verb_print(&last);
    return 0;
}
