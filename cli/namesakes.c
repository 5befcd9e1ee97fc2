/* Compares an evaluation with the node's list of the evaluations that have its name. */
#include "cli/namesakes.h"

#include "cli/client.h"
#include "cli/datetime.h"
#include "cli/text.h"
#include "cli/worksheet.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ID_SHOWN 20

/* Appends "evaluation ID of DATE". */
static void put_evaluation(const json_t *item, struct buf *out)
{
    buf_puts(out, "evaluation ");
    text_safe(json_in_str(item, "id", "?"), ID_SHOWN, out);
    buf_puts(out, " of ");
    datetime_put_local(json_object_get(item, "submitted_at"), false, out);
}

static int64_t count_adjusted(const json_t *item) { return json_in_int(item, "adjusted", 0); }

static bool has_criteria(const json_t *item) { return json_in_bool(item, "has_criteria", false); }

static void put_warning(const json_t *adjusted, struct buf *out)
{
    int64_t count = count_adjusted(adjusted);
    buf_puts(out, "warning: ");
    put_evaluation(adjusted, out);
    buf_printf(out,
               " has the same name and %" PRId64 " adjusted mark%s, which this one lacks; only "
               "`testmesh rerun` keeps adjustments\n",
               count, count == 1 ? "" : "s");
}

/* `items` has the newest first. Returns `chosen` if it has no later rerun. */
static const json_t *find_latest_rerun(const json_t *items, const json_t *chosen)
{
    const char *origin = json_in_str(chosen, "origin", json_in_str(chosen, "id", "?"));
    for (size_t i = 0; json_array_get(items, i) != chosen; i++) {
        const json_t *item = json_array_get(items, i);
        if (strcmp(json_in_str(item, "origin", ""), origin) == 0 &&
            strcmp(json_in_str(item, "status", ""), "cancelled") != 0)
            return item;
    }
    return chosen;
}

void namesakes_report(struct http_client *http, const json_t *document, bool is_chosen_by_name)
{
    struct err ignored = ERR_INIT;
    owned_buf path = BUF_INIT;
    buf_puts(&path, "/evaluation");
    worksheet_add_query(&path, "name", json_in_str(document, "name", ""));
    owned_json *list = client_get_json(http, buf_str(&path), &ignored);
    const json_t *items = json_object_get(list, "items"), *chosen = NULL, *adjusted = NULL;
    const json_t *with_criteria = NULL;
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        if (json_equal(json_object_get(item, "id"), json_object_get(document, "id")))
            chosen = item;
        else if (adjusted == NULL && count_adjusted(item) > 0)
            adjusted = item;
        if (with_criteria == NULL && has_criteria(item))
            with_criteria = item;
    }
    if (chosen == NULL) /* an assignment, or another user's evaluation */
        return;
    owned_buf text = BUF_INIT;
    if (is_chosen_by_name && json_array_size(items) > 1) {
        buf_puts(&text, "several have this name; using the latest, ");
        put_evaluation(chosen, &text);
        buf_putc(&text, '\n');
    }
    const json_t *latest = find_latest_rerun(items, chosen);
    if (latest != chosen) {
        buf_puts(&text, "warning: this evaluation has been run again since, as ");
        put_evaluation(latest, &text);
        buf_putc(&text, '\n');
    }
    if (adjusted != NULL && count_adjusted(chosen) == 0)
        put_warning(adjusted, &text);
    if (with_criteria != NULL && !has_criteria(chosen)) {
        buf_puts(&text, "warning: ");
        put_evaluation(with_criteria, &text);
        buf_puts(&text,
                 " has the same name, and has criteria that this one lacks; only `testmesh rerun` "
                 "keeps criteria and points\n");
    }
    fputs(buf_str(&text), stderr);
}
