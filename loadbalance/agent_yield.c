/* Lets a session (the modules that share a slot) yield its slot after a timeout, so that
 * endless loops do not hold up other submitters.
 *
 * The session is parked in a "place": an entry of `slots` from AGENT_SLOTS_MAX on. Parked sessions
 * resume in the order of their submitters' shares of the slots, and then by age. New work may go
 * first, but only for `patience_ms`, a multiple of the time for which the session last held its
 * slot. Unless the session is a student's, each other submitter goes first only once. */
#include "loadbalance/agent_inner.h"

#include "proto/base/u64.h"

#include <assert.h>

#define PATIENCE_MAX_MS 600000

/* Moves all modules of a session. They then count as waiting, so their leader does not time
 * them. */
static void move_session(struct agent *self, uint32_t from, uint32_t to)
{
    assert(self->slots[from].count > 0 && self->slots[to].count == 0);
    for (struct agent_entry *entry = self->active.first; entry; entry = entry->next) {
        if (entry->slot != from)
            continue;
        agent_slot_leave(self, entry);
        agent_slot_take(self, entry, to);
    }
}

static void resume_session(struct agent *self, uint32_t place, uint32_t slot, struct agent_out *out)
{
    move_session(self, place, slot);
    for (const struct agent_entry *entry = self->active.first; entry; entry = entry->next)
        if (entry->slot == slot)
            agent_emit(out, AGENT_GIVE_SLOT, entry);
}

void agent_resume_in(struct agent *self, const struct agent_eval *eval, uint32_t slot,
                     struct agent_out *out)
{
    uint32_t place = AGENT_SLOTS_MAX;
    assert(eval->yielded > 0);
    while (self->slots[place].count == 0 || self->slots[place].eval != eval)
        place++;
    resume_session(self, place, slot, out);
}

void agent_yield(struct agent *self, const struct agent_entry *entry, struct agent_out *out)
{
    uint32_t slot = entry->slot;
    uint32_t place = AGENT_SLOTS_MAX;
    assert(slot < AGENT_SLOTS_MAX && self->yielded <= AGENT_YIELDED_MAX);
    while (self->slots[place].count > 0)
        place++;
    uint64_t patience_ms = AGENT_YIELD_TURNS * (self->now_ms - self->slots[slot].since_ms);
    move_session(self, slot, place);
    self->expects_hand_ins = false;
    self->slots[place].patience_ms = u64_min(patience_ms, PATIENCE_MAX_MS);
    /* The heartbeat restarts the leader's timeout, whether or not the session has to wait. */
    agent_beat(self, entry->eval->ballot.owner, self->now_ms, out);
    if (self->yielded > AGENT_YIELDED_MAX)
        resume_session(self, place, slot, out);
}

static bool resumes_before(const struct agent_slot *a, const struct agent_slot *b)
{
    int order = agent_compare_shares(a->eval, b->eval);
    return order != 0 ? order < 0 : a->since_ms < b->since_ms;
}

/* Returns the place of the parked session that resumes next. */
static uint32_t find_next_session(const struct agent *self)
{
    uint32_t best = 0;
    assert(self->yielded > 0);
    for (uint32_t place = AGENT_SLOTS_MAX; place < AGENT_PLACES; place++)
        if (self->slots[place].count > 0 &&
            (best == 0 || resumes_before(&self->slots[place], &self->slots[best])))
            best = place;
    return best;
}

/* Returns whether others have started a session since this one yielded, and no submitter still
 * waits for that. */
static bool have_others_had_turns(const struct agent *self, const struct agent_slot *session)
{
    bool has_any = false;
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct agent_eval *other = self->evals[i];
        const struct agent_party *party = other->party;
        bool waits = other->has_offer || other->chores > 0 || other->coming_ms > self->now_ms;
        if (party == session->eval->party)
            continue;
        if (party->started_ms >= session->since_ms)
            has_any = true;
        else if (waits && party->here + party->yielded == 0)
            return false;
    }
    return has_any;
}

/* Returns whether the session has waited too long while its submitter (`party`) has no slot. The
 * wait counts from the last resumption of any session, so that many endless loops delay new work no
 * more than one does. */
static bool is_overdue(const struct agent *self, const struct agent_slot *session)
{
    uint64_t from_ms = u64_max(session->since_ms, self->resumed_ms);
    const struct agent_party *party = session->eval->party;
    return party->here == 0 && (from_ms + session->patience_ms < self->now_ms ||
                                (!party->is_link && have_others_had_turns(self, session)));
}

bool agent_yielded_wants_slot(const struct agent *self, const struct agent_eval *holder)
{
    if (self->yielded == 0)
        return false;
    const struct agent_slot *next = &self->slots[find_next_session(self)];
    return next->eval->party != holder->party &&
           (is_overdue(self, next) || agent_compare_shares(next->eval, holder) < 0);
}

uint64_t agent_resume_what_fits(struct agent *self, struct agent_out *out)
{
    /* A node that has lost all slots still finishes the sessions that it has begun. */
    size_t slots = self->slot_count > 0 ? agent_slot_limit(self) : 1;
    size_t promised = self->claimed + self->waiting.count;
    while (self->yielded > 0 && self->busy + promised < slots) {
        agent_sum_up(self);
        uint32_t place = find_next_session(self);
        if (!is_overdue(self, &self->slots[place])) {
            if (self->slot_count > 0 && self->busy + promised + self->wanting >= slots)
                break;
            uint64_t until_ms = self->expects_hand_ins && !self->is_draining
                                    ? self->full_ms + AGENT_COMING_MS
                                    : agent_kept_from(self, self->slots[place].eval);
            if (until_ms > self->now_ms)
                return until_ms;
        }
        resume_session(self, place, agent_slot_find(self), out);
        self->resumed_ms = self->now_ms;
    }
    return UINT64_MAX;
}
