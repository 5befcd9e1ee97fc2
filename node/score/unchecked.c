#include "node/score/unchecked.h"

#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <string.h>

static void add_once(struct opt_list *warnings, const char *warning)
{
    for (size_t i = 0; i < warnings->count; i++)
        if (strcmp(warnings->items[i], warning) == 0)
            return;
    if (warnings->count < UNCHECKED_MAX)
        opt_list_add(warnings, warning);
}

static void add_codes(struct opt_list *warnings, const char *codes)
{
    for (const char *at = codes ? codes : ""; *at; at += *at == '\n') {
        owned_mem char *line = mem_strndup(at, strcspn(at, "\n"));
        owned_mem char *warning = message_find(MESSAGE_CHECKS_NOTHING, line, NULL);
        if (warning)
            add_once(warnings, warning);
        at += strlen(line);
    }
}

void unchecked_gather(const struct summary_module *modules, size_t count, bool is_given,
                      struct opt_list *warnings)
{
    for (size_t m = 0; m < count && warnings->count < UNCHECKED_MAX; m++) {
        size_t part_count;
        const struct doc_rec *const *recs = summary_records(&modules[m], &part_count);
        for (size_t i = 0; i < part_count && modules[m].is_given == is_given; i++)
            add_codes(warnings, recs[i]->codes);
    }
}
