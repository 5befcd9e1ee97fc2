/* Derives the disclaimers, the warnings about how the mesh reached a result, from an evaluation's
 * document. */
#include "node/score/disclaimers.h"

#include <assert.h>
#include <string.h>

static const struct {
    const char *kind, *why;
} warnings[DISCLAIMER_COUNT] = {
    [DISCLAIMER_NO_SANDBOX] =
        {"no-sandbox", "Code ran on a node that has no sandbox, so the results may be wrong."},
    [DISCLAIMER_PROVISIONAL] =
        {"provisional",
         "This result is provisional and may be replaced: too few nodes could be reached to "
         "confirm it. If this warning stays after they are back, run the tests again with "
         "`testmesh rerun`, or for an assignment with `testmesh assignment retry`."},
    [DISCLAIMER_TWO_RESULTS] =
        {"two-results",
         "The nodes reached two final results, as happens when a data folder is rolled back. "
         "This one counts, but the other one may have been shown or exported."},
    [DISCLAIMER_TWO_REQUESTS] =
        {"two-requests",
         "Nodes that could not reach each other took two requests under this id, so another node "
         "may show another result. Send the work again, with a new Idempotency-Key."},
};

/* Returns whether a result that counts comes from a real run at isolation tier 0, which means no
 * sandbox. */
static bool ran_without_sandbox(const struct doc *doc)
{
    for (uint32_t p = 0; doc->req != NULL && p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, p);
        for (uint32_t m = 0; plan != NULL && m < plan->module_count; m++) {
            const struct doc_rec *rec = doc_counted(doc, p, m);
            if (rec != NULL && rec->real && rec->tier == 0)
                return true;
        }
    }
    return false;
}

unsigned disclaimers_of(const struct doc *doc)
{
    return (ran_without_sandbox(doc) ? DISCLAIMER_BIT(DISCLAIMER_NO_SANDBOX) : 0) |
           (doc_is_provisional(doc) ? DISCLAIMER_BIT(DISCLAIMER_PROVISIONAL) : 0) |
           (doc->conflicts & DOC_TWO_RESULTS ? DISCLAIMER_BIT(DISCLAIMER_TWO_RESULTS) : 0) |
           (doc->conflicts & DOC_TWO_REQUESTS ? DISCLAIMER_BIT(DISCLAIMER_TWO_REQUESTS) : 0);
}

const char *disclaimer_kind(enum disclaimer disclaimer)
{
    assert(disclaimer < DISCLAIMER_COUNT);
    return warnings[disclaimer].kind;
}

const char *disclaimer_why(enum disclaimer disclaimer)
{
    assert(disclaimer < DISCLAIMER_COUNT);
    return warnings[disclaimer].why;
}

static bool is_disclaimer(const struct summary_warning *warning)
{
    for (enum disclaimer disclaimer = 0; disclaimer < DISCLAIMER_COUNT; disclaimer++)
        if (strcmp(warning->kind, warnings[disclaimer].kind) == 0)
            return true;
    return false;
}

/* The disclaimers are adjacent among the warnings, because doubts_find_disclaimers() adds them
 * together. */
struct summary_warning *disclaimers_find(const struct summary *summary, size_t *count)
{
    size_t first = 0;
    while (first < summary->warning_count && !is_disclaimer(&summary->warnings[first]))
        first++;
    size_t end = first;
    while (end < summary->warning_count && is_disclaimer(&summary->warnings[end]))
        end++;
    *count = end - first;
    return *count > 0 ? &summary->warnings[first] : NULL;
}

void disclaimers_put(unsigned set, struct json_out *out)
{
    if (set == 0)
        return;
    json_out_key_array(out, "warnings");
    for (enum disclaimer disclaimer = 0; disclaimer < DISCLAIMER_COUNT; disclaimer++) {
        if (!(set & DISCLAIMER_BIT(disclaimer)))
            continue;
        json_out_open_object(out);
        json_out_key_str(out, "kind", warnings[disclaimer].kind);
        json_out_key_str(out, "path", "");
        json_out_key_str(out, "why", warnings[disclaimer].why);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}
