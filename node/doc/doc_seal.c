/* The order of seals; enum doc_seal_state describes it. */
#include "node/doc/doc_part.h"
#include "proto/base/u64.h"

int doc_compare_seals(const struct doc_seal *a, const struct doc_seal *b)
{
    if (a->state != b->state)
        return u64_compare(a->state, b->state);
    int order = ballot_compare(a->ballot, b->ballot);
    if (a->state != DOC_PROPOSED)
        order = -order;
    else if (order == 0)
        order = u64_compare(a->gen, b->gen);
    return order ? order : u64_compare(a->dig, b->dig);
}

static bool have_same_content(const struct doc_seal *a, const struct doc_seal *b)
{
    bool is_same = a->cancelled == b->cancelled && a->source_count == b->source_count &&
                   a->plan_count == b->plan_count && a->vec_count == b->vec_count;
    for (size_t i = 0; is_same && i < a->source_count; i++)
        is_same = a->sources[i].p == b->sources[i].p && a->sources[i].hash == b->sources[i].hash;
    for (size_t i = 0; is_same && i < a->plan_count; i++)
        is_same = a->plans[i].p == b->plans[i].p && a->plans[i].hash == b->plans[i].hash;
    for (size_t i = 0; is_same && i < a->vec_count; i++)
        is_same = a->vec[i].dig == b->vec[i].dig;
    return is_same;
}

bool doc_seals_conflict(const struct doc_seal *a, const struct doc_seal *b)
{
    return a->state == DOC_COMMITTED && b->state == DOC_COMMITTED && !have_same_content(a, b);
}

bool doc_has_seal(const struct doc *self, const struct doc_seal *seal)
{
    const struct doc_seal *current = self->seal;
    if (!current || current->state != seal->state)
        return current && current->state > seal->state;
    int order = ballot_compare(current->ballot, seal->ballot);
    if (seal->state == DOC_PROPOSED)
        return order > 0 || (order == 0 && current->gen >= seal->gen);
    /* A result that loses may still reveal a conflict. A machine that was rolled back with its
     * memory repeats its ballot and generation, but not the time. */
    return order == 0 && current->gen == seal->gen && current->at_ms == seal->at_ms;
}
