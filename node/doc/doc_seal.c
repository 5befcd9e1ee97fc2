/* Decides which of two seals a document keeps when they are merged.
 *
 * A seal is an evaluation's final result: the sources, plans and module results (`vec`) that count.
 * A leader proposes it under its ballot, which identifies its term, and its generation (`gen`),
 * which identifies its process. The seal is then committed by a majority of the replicas, or
 * becomes provisional without one.
 *
 * A seal in a later state always wins. Of two proposals, the later leader's wins. Of two settled
 * seals in the same state, the EARLIER ballot wins, because clients have seen that result first.
 * The digest (`dig`) breaks ties, so that all nodes choose alike. */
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
    /* A settled seal that loses must still be merged, because it may reveal a conflict. So only the
     * same seal counts as known. The time is compared too: a machine that was restored from a
     * snapshot of its memory repeats its ballot and generation. */
    return order == 0 && current->gen == seal->gen && current->at_ms == seal->at_ms;
}
