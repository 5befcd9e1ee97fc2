/* Whether there is anything to join. */
#include "node/doc/doc_copy.h"
#include "node/doc/doc_part.h"

#include <string.h>

static bool has_req(const struct doc *self, const struct doc_req *req)
{
    if (!self->req)
        return false;
    owned_buf text = BUF_INIT;
    struct arena *arena = arena_new(2048);
    const struct doc_req *copy = doc_copy_req(arena, req);
    uint64_t dig = doc_part_dig(&text, 'q', &(struct delta){.id = self->id, .req = copy});
    arena_free(arena);
    return dig == self->parts[DOC_PART_REQ].dig;
}

static bool has_source(const struct doc *self, const struct doc_source *source)
{
    const struct doc_source *old = source->p < self->source_room ? self->sources[source->p] : NULL;
    int order = old ? ballot_compare(old->ballot, source->ballot) : -1;
    return order > 0 || (order == 0 && old->hash >= doc_source_hash(source));
}

static bool has_plan(const struct doc *self, const struct doc_plan *plan)
{
    const struct doc_tree_plan *at = doc_tree_plans(self, plan->p);
    while (at && doc_compare_registers(at->plan, plan) != 0)
        at = at->next;
    const struct doc_plan *old = at ? at->plan : NULL;
    int order = old ? doc_rank_plans(old, plan) : -1;
    return order > 0 || (order == 0 && old->hash >= doc_plan_hash(plan));
}

/* One attempt can have two records, which only the digest orders: a leader may skip a batch twice. */
static bool has_rec(const struct doc *self, const struct doc_rec *rec)
{
    if (!self->slot_room)
        return false;
    const struct doc_rec *old = doc_slot_of(self, rec->p, rec->plan, rec->m)->rec;
    if (!old)
        return false;
    owned_buf text = BUF_INIT;
    struct arena *arena = arena_new(DOC_REC_BYTES);
    struct doc_rec *copy = doc_copy_rec(arena, rec);
    copy->dig = doc_rec_dig(&text, self->id, copy);
    bool has = doc_compare_recs(copy, old) <= 0;
    arena_free(arena);
    return has;
}

bool delta_is_empty(const struct delta *self)
{
    return !self->req && !self->fence && self->source_count == 0 && self->plan_count == 0 &&
           !self->cancel && self->res_count == 0 && !self->seal && self->com.epoch == 0 &&
           !self->degraded && !self->conflicts && self->base_count == 0 && self->fact_count == 0 &&
           !self->past && self->sets.count == 0;
}

bool doc_has(const struct doc *self, const struct delta *delta)
{
    if (self->past || delta->past)
        return !delta->past || doc_has_past(self, delta->past);
    if ((delta->req && !has_req(self, delta->req)) ||
        (delta->fence && (!self->fence || doc_compare_fences(delta->fence, self->fence) > 0)) ||
        (delta->cancel && !self->cancel) || (delta->degraded && !self->degraded) ||
        ballot_compare(delta->com, self->com) > 0 || (delta->conflicts & ~self->conflicts) ||
        (delta->seal && !doc_has_seal(self, delta->seal)))
        return false;
    for (size_t i = 0; i < delta->source_count; i++)
        if (!has_source(self, &delta->sources[i]))
            return false;
    for (size_t i = 0; i < delta->sets.count; i++)
        if (!doc_has_set(self, &delta->sets.items[i]))
            return false;
    for (size_t i = 0; i < delta->plan_count; i++)
        if (!has_plan(self, &delta->plans[i]))
            return false;
    for (size_t i = 0; i < delta->res_count; i++)
        if (!has_rec(self, &delta->res[i]))
            return false;
    for (size_t i = 0; i < delta->base_count; i++)
        if (!doc_has_base(self, &delta->bases[i]))
            return false;
    for (size_t i = 0; i < delta->fact_count; i++)
        if (!doc_has_fact(self, &delta->facts[i]))
            return false;
    return true;
}
