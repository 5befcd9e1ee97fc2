/* Helpers for a stress test (a "search" for an input on which a program fails). Its rounds run in
 * batches. Each batch is a module of the evaluation's only project, and is named by its first and
 * last round, as in "000001-000032". */
#include "node/doc/doc_search.h"

#include "node/doc/doc.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ROUND_DIGITS 6 /* the width of a round's number; enough for DOC_ROUNDS_MAX */

uint32_t doc_search_size(const struct doc_search *self, uint64_t seed)
{
    return seed ? 1 + (uint32_t)((seed - 1) % self->size) : self->size;
}

/* ---- batches --------------------------------------------------------------------------------- */

void doc_batch_name(uint32_t first, uint32_t last, char out[DOC_BATCH_PATH])
{
    assert(first <= last && last <= DOC_ROUNDS_MAX);
    (void)snprintf(out, DOC_BATCH_PATH, "%0*" PRIu32 "-%0*" PRIu32, ROUND_DIGITS, first,
                   ROUND_DIGITS, last);
}

static bool parse_round(const char *text, uint32_t *out)
{
    if (strspn(text, "0123456789") != ROUND_DIGITS)
        return false;
    *out = 0;
    for (size_t i = 0; i < ROUND_DIGITS; i++)
        *out = *out * 10 + (uint32_t)(text[i] - '0');
    return true;
}

bool doc_batch_parse(const struct doc_search *self, const char *name, uint32_t *first,
                     uint32_t *last)
{
    return strlen(name) == 2 * ROUND_DIGITS + 1 && name[ROUND_DIGITS] == '-' &&
           parse_round(name, first) && parse_round(name + ROUND_DIGITS + 1, last) && *first > 0 &&
           *first <= *last && *last <= self->rounds;
}

struct doc_search_state doc_search_state(const struct doc *doc)
{
    struct doc_search_state state = {0};
    const struct doc_plan *plan = doc_plan(doc, 0);
    for (uint32_t m = 0; plan && m < plan->module_count && !state.found; m++) {
        const struct doc_rec *rec = doc_counted(doc, 0, m);
        if (!rec)
            continue;
        state.rounds += rec->tally.passed + rec->tally.failed;
        if (rec->found)
            state.found = rec;
        else if (rec->outcome != OUTCOME_PASSED && !state.lost)
            state.lost = rec;
    }
    return state;
}
