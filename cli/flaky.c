#include "cli/flaky.h"

#include "cli/client.h"
#include "cli/text.h"
#include "proto/base/mem.h"

#include <string.h>

#define NAME_SHOWN 300

json_t *flaky_get(struct http_client *http, const char *id, struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s/flaky", id);
    return client_get_json(http, path, err);
}

static void put_item(const json_t *item, struct buf *out)
{
    const char *only = json_in_str(item, "passes_only", NULL);
    const char *before = json_in_str(item, "before", NULL);
    buf_puts(out, "  ");
    text_safe(json_in_str(item, "project", ""), NAME_SHOWN, out);
    buf_puts(out, "  ");
    text_safe(json_in_str(item, "test", ""), NAME_SHOWN, out);
    if (only != NULL)
        buf_printf(out, "  passes only %s",
                   strcmp(only, "alone") == 0 ? "when its module runs alone"
                                              : "together with other modules");
    if (before != NULL) {
        buf_puts(out, only != NULL ? ", and " : "  ");
        text_safe(json_in_str(item, "outcome", ""), NAME_SHOWN, out);
        buf_puts(out, ", but ");
        text_safe(before, NAME_SHOWN, out);
        buf_puts(out, " in the earlier evaluation");
    }
    buf_putc(out, '\n');
}

void flaky_put(const json_t *items, size_t max_items, struct buf *out)
{
    size_t count = json_array_size(items);
    for (size_t i = 0; i < count && i < max_items; i++)
        put_item(json_array_get(items, i), out);
    if (count > max_items)
        buf_printf(out, "  … and %zu more\n", count - max_items);
}

void flaky_put_modules(const json_t *modules, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(modules); i++) {
        const json_t *row = json_array_get(modules, i);
        owned_mem char *line =
            mem_printf("  %s  %s %s", json_in_str(row, "project", ""),
                       json_in_str(row, "module", ""), json_in_str(row, "why", ""));
        text_safe(line, (size_t)3 * NAME_SHOWN, out);
        buf_putc(out, '\n');
    }
}
