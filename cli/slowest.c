#include "cli/slowest.h"

#include "cli/text.h"

#define MODULES_SHOWN 3
#define SLOW_S        5
#define NAME_SHOWN    512

/* Inserts a module into the sorted array of the slowest so far. If that is full, the fastest drops
 * out. */
static void insert_module(const struct result_module **slowest, const struct result_module *module)
{
    for (size_t i = 0; i < MODULES_SHOWN; i++) {
        const struct result_module *other = slowest[i];
        if (other != NULL && other->time_s >= module->time_s)
            continue;
        slowest[i] = module;
        if (other == NULL)
            return;
        module = other;
    }
}

void slowest_put(const struct result *result, struct buf *out)
{
    const struct result_module *slowest[MODULES_SHOWN] = {NULL};
    if (result->module_count <= MODULES_SHOWN)
        return;
    for (size_t i = 0; i < result->module_count; i++) {
        const struct result_module *module = &result->modules[i];
        if (module->state == RESULT_DONE && module->time_s >= SLOW_S)
            insert_module(slowest, module);
    }
    for (size_t i = 0; i < MODULES_SHOWN && slowest[i] != NULL; i++) {
        owned_buf time = BUF_INIT;
        text_duration(slowest[i]->time_s, &time);
        buf_printf(out, "%s%9s  ", i == 0 ? "\nSlowest modules:\n" : "", buf_str(&time));
        text_safe(result->projects[slowest[i]->project].label, NAME_SHOWN, out);
        buf_puts(out, "  ");
        text_safe(slowest[i]->path, NAME_SHOWN, out);
        buf_putc(out, '\n');
    }
}
