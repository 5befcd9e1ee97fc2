/* Keeps hanging or very long modules from stopping other evaluations.
 *
 * A stalled node leases slots to the evaluations that have none: spare slots if the memory allows
 * them, and else the slot that ends the stall. A lease bridges the gap between an evaluation's
 * collection and its first session, in which the hanging suite would take the slot back. An
 * evaluation with more sessions gets a new lease for each, while the node stays stalled. */
#include "loadbalance/agent_inner.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

/* ---- counting -------------------------------------------------------------------------------- */

static bool is_unused(const struct agent_lease *lease)
{
    return lease->eval && lease->slot == AGENT_NO_SLOT;
}

uint32_t agent_slot_limit(const struct agent *self)
{
    uint32_t added = 0, reserved = 0;
    for (size_t i = 0; i < countof(self->leases); i++) {
        added += self->leases[i].is_spare && !is_unused(&self->leases[i]);
        reserved += !self->leases[i].is_spare && is_unused(&self->leases[i]);
    }
    return added + self->slot_count - (uint32_t)u64_min(reserved, self->slot_count);
}

static bool is_full(const struct agent *self) { return self->busy >= agent_slot_limit(self); }

static bool takes_work(const struct agent *self)
{
    return self->slot_count > 0 && !self->is_draining;
}

bool agent_is_stalled(const struct agent *self)
{
    return self->now_ms >= self->moved_ms + AGENT_STALL_MS && takes_work(self) && is_full(self);
}

static bool has_memory_for_spare(const struct agent *self)
{
    uint32_t promised = self->busy;
    for (size_t i = 0; i < countof(self->leases); i++)
        promised += is_unused(&self->leases[i]);
    return promised < self->capacity;
}

/* With NULL, returns a free entry of `leases`. */
static struct agent_lease *find_lease(struct agent *self, const struct agent_eval *eval)
{
    for (size_t i = 0; i < countof(self->leases); i++)
        if (self->leases[i].eval == eval)
            return &self->leases[i];
    return NULL;
}

void agent_end_lease(struct agent *self, const struct agent_eval *eval)
{
    struct agent_lease *lease = find_lease(self, eval);
    if (lease)
        *lease = (struct agent_lease){0};
}

void agent_note_move(struct agent *self, const struct agent_entry *entry)
{
    struct agent_lease *lease = find_lease(self, entry->eval);
    bool is_leased = lease && lease->slot == entry->slot;
    bool is_freed = self->slots[entry->slot].count == 0;
    if (!is_leased || !lease->is_spare)
        self->moved_ms = self->now_ms;
    if (is_leased && entry->work.m != WORK_CHORE && (is_freed || !lease->is_spare))
        agent_end_lease(self, entry->eval);
    else if (is_leased && is_freed)
        lease->slot = AGENT_NO_SLOT;
}

/* ---- the needs of an evaluation -------------------------------------------------------------- */

static bool has_slot(const struct agent *self, const struct agent_eval *eval)
{
    for (const struct agent_entry *entry = self->active.first; entry && eval->chores > 0;
         entry = entry->next)
        if (entry->eval == eval && entry->slot < AGENT_SLOTS_MAX)
            return true;
    return eval->here > eval->claimed;
}

static bool may_claim_modules(const struct agent *self, const struct agent_eval *eval)
{
    return eval->has_offer && eval->claim_ms <= self->now_ms && eval->yielded == 0 &&
           eval->ready_count > 0;
}

static struct agent_entry *find_assigned(const struct agent *self, const struct agent_eval *eval)
{
    struct agent_entry *entry = self->waiting.first;
    while (entry && entry->eval != eval)
        entry = entry->next;
    return entry;
}

/* An ordinary slot is not kept idle during an installation, and agent_yield.c decides when a
 * session resumes in one. */
static bool could_use(const struct agent *self, const struct agent_eval *eval, bool is_spare)
{
    const struct agent_entry *chore = agent_find_wanting(self, eval);
    return (chore && chore->work.turn != WORK_VOLUNTEER) || may_claim_modules(self, eval) ||
           (is_spare && eval->yielded > 0);
}

static bool is_needed(const struct agent *self, const struct agent_lease *lease)
{
    const struct agent_eval *eval = lease->eval;
    bool expects_work = eval->claimed > 0 || eval->coming_ms > self->now_ms ||
                        (lease->is_spare && eval->chores > 0) || find_assigned(self, eval);
    return takes_work(self) && !eval->is_dropped && !has_slot(self, eval) &&
           (expects_work || could_use(self, eval, lease->is_spare));
}

/* ---- granting and using ---------------------------------------------------------------------- */

/* A student's further hand-ins wait behind the one that has yielded. */
static bool may_get_lease(const struct agent *self, const struct agent_eval *eval, bool is_spare)
{
    for (size_t i = 0; i < countof(self->leases); i++) {
        const struct agent_lease *lease = &self->leases[i];
        if (lease->eval == eval ||
            (is_spare && lease->is_spare && lease->eval->party == eval->party))
            return false;
    }
    return !eval->is_dropped && !has_slot(self, eval) &&
           !(eval->party->is_link && eval->party->yielded > eval->yielded);
}

static bool is_before(const struct agent_eval *a, const struct agent_eval *b)
{
    return (a->yielded > 0) != (b->yielded > 0) ? b->yielded > 0 : agent_is_fairer(a, b);
}

/* An ordinary slot is leased only to the evaluation whose turn it is among all that wait. */
static bool grant_lease(struct agent *self, bool is_spare)
{
    struct agent_lease *lease = find_lease(self, NULL);
    struct agent_eval *best = NULL;
    agent_sum_up(self);
    for (size_t i = 0; lease && i < self->eval_count; i++) {
        struct agent_eval *eval = self->evals[i];
        if ((!best || is_before(eval, best)) && could_use(self, eval, is_spare) &&
            (!is_spare || may_get_lease(self, eval, true)))
            best = eval;
    }
    if (!best || !may_get_lease(self, best, is_spare) ||
        (!is_spare && agent_yielded_wants_slot(self, best)))
        return false;
    *lease = (struct agent_lease){.eval = best, .slot = AGENT_NO_SLOT, .is_spare = is_spare};
    return true;
}

/* Modules go before further chores, so that an upload of many projects gets results too. */
static void use_lease(struct agent *self, struct agent_lease *lease, struct agent_out *out)
{
    struct agent_eval *eval = lease->eval;
    struct agent_entry *entry = find_assigned(self, eval);
    if (!entry && eval->claimed > 0)
        return;
    if (!entry && !may_claim_modules(self, eval))
        entry = agent_find_wanting(self, eval);
    if (entry) {
        lease->slot = agent_slot_find(self);
        agent_start_in(self, entry, lease->slot, out);
    } else if (eval->yielded > 0) {
        lease->slot = agent_slot_find(self);
        agent_resume_in(self, eval, lease->slot, out);
    } else if (may_claim_modules(self, eval)) {
        eval->wanted = 1;
        agent_send_claim(self, eval, self->now_ms, out);
    }
}

uint64_t agent_serve_leases(struct agent *self, struct agent_out *out)
{
    for (size_t i = 0; i < countof(self->leases); i++)
        if (is_unused(&self->leases[i]) && !is_needed(self, &self->leases[i]))
            agent_end_lease(self, self->leases[i].eval);
    if (self->was_stalled && takes_work(self) && !is_full(self))
        (void)grant_lease(self, false);
    while (agent_is_stalled(self) && has_memory_for_spare(self) && grant_lease(self, true))
        continue;
    uint64_t stall_ms = self->moved_ms + AGENT_STALL_MS;
    uint64_t next_ms = self->busy > 0 && stall_ms > self->now_ms ? stall_ms : UINT64_MAX;
    for (size_t i = 0; i < countof(self->leases); i++) {
        if (!is_unused(&self->leases[i]))
            continue;
        use_lease(self, &self->leases[i], out);
        next_ms = u64_min(next_ms, self->now_ms + AGENT_CLAIM_MS);
    }
    return next_ms;
}
