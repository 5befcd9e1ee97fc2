/* What the agent asks for, and what starts. */
#include "loadbalance/agent_inner.h"
#include "proto/base/mem.h"
#include "proto/base/places.h"
#include "proto/base/u64.h"

#include <string.h>

/* ---- claims on their way --------------------------------------------------------------------- */

static void remove_pending(struct agent *self, size_t at)
{
    struct agent_pending *pending = &self->pending[at];
    struct agent_eval *eval = agent_eval_find(self, pending->eval);
    self->claimed -= pending->slots;
    self->claimed_chores -= pending->chores;
    if (eval) {
        eval->here -= pending->slots;
        eval->claimed -= pending->slots;
        eval->chores -= pending->chores;
    }
    memmove(pending, pending + 1, (--self->pending_count - at) * sizeof *pending);
}

bool agent_answered(struct agent *self, struct agent_eval *eval, uint64_t now_ms,
                    struct agent_pending *answered)
{
    size_t at = self->pending_count;
    for (size_t i = 0; i < self->pending_count && at == self->pending_count; i++)
        if (self->pending[i].eval == eval->id)
            at = i;
    /* A leader may answer with another of its evaluations, which is further behind. */
    for (size_t i = 0; i < self->pending_count && at == self->pending_count; i++)
        if (self->pending[i].owner == eval->ballot.owner)
            at = i;
    if (at == self->pending_count)
        return false;
    *answered = self->pending[at];
    uint64_t took = now_ms - answered->sent_ms;
    /* With several on their way it may be the answer to a later one. */
    if (self->pending_count == 1 && took < AGENT_CLAIM_MAX_MS)
        eval->latency_ms = (eval->latency_ms * 7 + (uint32_t)took * 3 + 9) / 10;
    remove_pending(self, at);
    return true;
}

void agent_forget_claims(struct agent *self, const struct agent_eval *eval)
{
    for (size_t i = self->pending_count; i-- > 0;)
        if (self->pending[i].eval == eval->id)
            remove_pending(self, i);
}

/* The answer may be what was lost, and then the leader believes that we run what we never saw: the
 * beat tells it before the claim comes again. */
void agent_time_out_claims(struct agent *self, uint64_t now_ms, struct agent_out *out)
{
    for (size_t i = 0; i < self->pending_count;) {
        struct agent_pending pending = self->pending[i];
        if (pending.until_ms > now_ms) {
            i++;
            continue;
        }
        remove_pending(self, i);
        self->stats.claim_timeouts++;
        struct agent_eval *eval = agent_eval_find(self, pending.eval);
        if (!eval)
            continue;
        eval->backoff_ms += AGENT_CLAIM_STEP;
        if (eval->backoff_ms > AGENT_CLAIM_MAX_MS)
            eval->backoff_ms = AGENT_CLAIM_MAX_MS;
        agent_beat(self, pending.owner, now_ms, out);
    }
}

/* ---- starts ---------------------------------------------------------------------------------- */

void agent_charge(struct agent *self, struct agent_entry *entry)
{
    struct agent_eval *eval = entry->eval;
    if (entry->is_charged || entry->work.m == WORK_CHORE)
        return;
    entry->is_charged = true;
    uint64_t cost = entry->estimate_ms / eval->weight + 1;
    if (eval->served > self->turn)
        self->turn = eval->served;
    if (eval->party->served > self->party_turn)
        self->party_turn = eval->party->served;
    eval->served += cost;
    eval->party->served += cost;
}

static void start(struct agent *self, struct agent_entry *entry, uint32_t slot,
                  struct agent_out *out)
{
    agent_entry_move(self, entry, WORK_RUNNING);
    agent_slot_take(self, entry, slot);
    agent_emit(out, AGENT_START, entry);
    self->stats.started++;
}

/* The others of a session begin when those before them have ended. */
static void start_session(struct agent *self, struct agent_entry *first, uint32_t slot,
                          struct agent_out *out)
{
    self->expects_hand_ins |= first->eval->party->is_link;
    first->eval->party->started_ms = self->now_ms;
    for (struct agent_entry *entry = first, *next; entry && entry->session == first->session;
         entry = next) {
        next = entry->next;
        start(self, entry, slot, out);
    }
}

void agent_start_in(struct agent *self, struct agent_entry *entry, uint32_t slot,
                    struct agent_out *out)
{
    if (entry->wants_slot) {
        entry->waited_ms = self->now_ms - entry->asked_ms;
        agent_slot_take(self, entry, slot);
        agent_emit(out, AGENT_GIVE_SLOT, entry);
    } else {
        start_session(self, entry, slot, out);
    }
    agent_slot_begin(self, entry, self->now_ms);
}

struct agent_entry *agent_find_wanting(const struct agent *self, const struct agent_eval *eval)
{
    if (self->wanting == 0 || (eval && eval->chores == 0))
        return NULL;
    for (struct agent_entry *entry = self->active.first; entry; entry = entry->next)
        if (entry->wants_slot && (!eval || entry->eval == eval))
            return entry;
    return NULL;
}

static void give_back_old(struct agent *self, uint64_t now_ms, struct agent_out *out)
{
    while (self->waiting.first &&
           (self->waiting.first->since_ms + AGENT_WAIT_MS <= now_ms || self->is_draining)) {
        struct agent_entry *entry = self->waiting.first;
        enum work_refusal why = self->is_draining ? WORK_DRAINING : WORK_FULL;
        agent_refuse(self, entry->eval, entry->eval->ballot.owner, &entry->work, why, out);
        agent_entry_remove(self, entry);
    }
}

void agent_start_what_fits(struct agent *self, uint64_t now_ms, struct agent_out *out)
{
    while (self->busy < agent_slot_limit(self)) {
        struct agent_entry *entry = agent_find_wanting(self, NULL);
        if (!entry && !self->is_draining)
            entry = self->waiting.first;
        if (!entry)
            break;
        agent_start_in(self, entry, agent_slot_find(self), out);
    }
    give_back_old(self, now_ms, out);
}

/* ---- new claims ------------------------------------------------------------------------------ */

static bool is_open(const struct agent_eval *eval)
{
    return eval->has_offer && !eval->is_owner_lost && !eval->is_dropped &&
           eval->party->yielded == 0;
}

/* May one more slot be asked for? Not for more than its leader said that there is. */
static bool has_more(const struct agent_eval *eval)
{
    uint32_t most = eval->queued > 1 ? eval->queued : 1;
    if (most > AGENT_CLAIM_SLOTS)
        most = AGENT_CLAIM_SLOTS;
    return is_open(eval) && eval->claimed + eval->wanted < most;
}

/* A submitter has more than AGENT_CHORES_MAX when an environment arrives for many chores at once.
 * The excess does not count for the node, because it would take the further place from others. */
static void count_placed(struct agent *self, struct agent_party *party, uint32_t chores)
{
    if (party->placed < AGENT_CHORES_MAX)
        self->placed += (uint32_t)u64_min(chores, AGENT_CHORES_MAX - party->placed);
    party->placed += chores;
}

void agent_sum_up(struct agent *self)
{
    self->placed = 0;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct agent_party *party = self->evals[i]->party;
        party->here = party->chores = party->placed = 0;
    }
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct agent_eval *eval = self->evals[i];
        eval->party->here += eval->here;
        eval->party->chores += eval->chores;
        count_placed(self, eval->party, eval->chores - eval->installing);
    }
}

static bool has_full_share(const struct agent_eval *eval, uint32_t here)
{
    return eval->party->is_link && here > 0;
}

static int compare_shares(const struct agent_eval *a, uint32_t here_a, const struct agent_eval *b,
                          uint32_t here_b)
{
    uint64_t share_a = (uint64_t)here_a * b->weight;
    uint64_t share_b = (uint64_t)here_b * a->weight;
    int order = has_full_share(a, here_a) - has_full_share(b, here_b);
    return order != 0 ? order : (share_a > share_b) - (share_a < share_b);
}

int agent_compare_shares(const struct agent_eval *a, const struct agent_eval *b)
{
    return compare_shares(a, a->party->here, b, b->party->here);
}

/* A hand-in needs a slot several times, with short gaps: to be prepared, and for each session. */
uint64_t agent_kept_from(const struct agent *self, const struct agent_eval *eval)
{
    uint64_t until_ms = self->full_ms + AGENT_COMING_MS;
    for (size_t i = 0; i < self->eval_count && self->now_ms < until_ms && !self->is_draining; i++) {
        const struct agent_eval *other = self->evals[i];
        bool waits = is_open(other) || other->chores > 0 || other->coming_ms > self->now_ms;
        if (waits && other->party != eval->party && other->party->yielded == 0 &&
            !has_full_share(other, other->party->here) && agent_compare_shares(other, eval) <= 0)
            return until_ms;
    }
    return 0;
}

/* Between submitters: negative where `a` has less than `b`, of `here_a` and `here_b`, or had. */
static int compare_parties(const struct agent_eval *a, uint32_t here_a, const struct agent_eval *b,
                           uint32_t here_b)
{
    int order = compare_shares(a, here_a, b, here_b);
    if (a->party == b->party)
        return 0;
    if (order != 0)
        return order;
    if (a->party->served != b->party->served)
        return a->party->served < b->party->served ? -1 : 1;
    return a->party->serial < b->party->serial ? -1 : 1;
}

bool agent_is_fairer(const struct agent_eval *a, const struct agent_eval *b)
{
    uint64_t share_a = (uint64_t)(a->here + a->wanted) * b->weight;
    uint64_t share_b = (uint64_t)(b->here + b->wanted) * a->weight;
    int order = compare_parties(a, a->party->here, b, b->party->here);
    if (order != 0)
        return order < 0;
    if (share_a != share_b)
        return share_a < share_b;
    return a->served != b->served ? a->served < b->served : a->serial < b->serial;
}

static bool is_fairer_for_chores(const struct agent_eval *a, const struct agent_eval *b)
{
    int order = compare_parties(a, a->party->chores, b, b->party->chores);
    if (order != 0)
        return order < 0;
    return (uint64_t)(a->chores + a->wanted_chores) * b->weight <
           (uint64_t)(b->chores + b->wanted_chores) * a->weight;
}

static struct agent_eval *fairest(const struct agent *self, uint64_t now_ms)
{
    struct agent_eval *best = NULL;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct agent_eval *eval = self->evals[i];
        if (has_more(eval) && eval->claim_ms <= now_ms && (!best || agent_is_fairer(eval, best)))
            best = eval;
    }
    return best;
}

/* Whether `eval` may claim a further chore while the node has `used` ones, begun or claimed. */
static bool has_room_for_chore(const struct agent *self, const struct agent_eval *eval,
                               uint32_t used)
{
    const struct agent_party *party = eval->party;
    enum places_turn turn =
        places_turn(AGENT_CHORES_MAX, self->placed, party->id, party->chores > 0);
    return used < self->config.chores ||
           (turn != PLACES_WAIT && party->chores < AGENT_CHORES_EACH &&
            eval->chores + eval->wanted_chores == 0 &&
            !BALANCE_BREAKS(self, BALANCE_NO_EXTRA_CHORE));
}

static struct agent_eval *fairest_for_chores(const struct agent *self, uint32_t used,
                                             uint64_t now_ms)
{
    struct agent_eval *best = NULL;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct agent_eval *eval = self->evals[i];
        bool may_ask = eval->wanted > 0 || eval->chore_ms <= now_ms;
        if (is_open(eval) && may_ask && eval->claim_ms <= now_ms &&
            has_room_for_chore(self, eval, used) && (!best || is_fairer_for_chores(eval, best)))
            best = eval;
    }
    return best;
}

/* Says whether all free slots are kept for others than `next`, whose turn it is before; and until
 * when. */
static bool is_kept(struct agent *self, const struct agent_eval *next, uint32_t slots,
                    uint64_t now_ms)
{
    uint64_t until_ms = UINT64_MAX;
    for (size_t i = 0; i < self->eval_count && slots > 0; i++) {
        const struct agent_eval *eval = self->evals[i];
        if (eval->coming_ms <= now_ms || eval->party->id == 0 || eval->party->here > 0 ||
            eval->is_dropped || eval->party->yielded > 0 ||
            compare_parties(eval, 0, next, next->party->here) >= 0)
            continue;
        until_ms = eval->coming_ms < until_ms ? eval->coming_ms : until_ms;
        slots--;
    }
    self->kept_ms = slots > 0 ? 0 : until_ms;
    if (slots > 0 && has_full_share(next, next->party->here))
        self->kept_ms = agent_kept_from(self, next);
    return self->kept_ms > 0;
}

void agent_send_claim(struct agent *self, struct agent_eval *eval, uint64_t now_ms,
                      struct agent_out *out)
{
    uint32_t chores = eval->wanted_chores < UINT8_MAX ? eval->wanted_chores : UINT8_MAX;
    outbox_add(&out->said, eval->ballot.owner, WIRE_CLAIM)->claim =
        (struct wire_claim){.eid = eval->id,
                            .fence = eval->ballot,
                            .slots = (uint8_t)eval->wanted,
                            .chores = (uint8_t)chores};
    for (size_t i = 0; i < eval->ready_count; i++)
        outbox_add_item(&out->said, &eval->ready[i], sizeof eval->ready[i]);
    uint64_t patience = 4 * (uint64_t)eval->latency_ms;
    if (patience > AGENT_CLAIM_MAX_MS)
        patience = AGENT_CLAIM_MAX_MS;
    if (patience < eval->backoff_ms)
        patience = eval->backoff_ms;
    self->pending = mem_grow(self->pending, &self->pending_capacity, self->pending_count + 1,
                             sizeof *self->pending);
    self->pending[self->pending_count++] = (struct agent_pending){.eval = eval->id,
                                                                  .owner = eval->ballot.owner,
                                                                  .slots = eval->wanted,
                                                                  .chores = eval->wanted_chores,
                                                                  .sent_ms = now_ms,
                                                                  .until_ms = now_ms + patience};
    self->claimed += eval->wanted;
    self->claimed_chores += eval->wanted_chores;
    eval->here += eval->wanted;
    eval->claimed += eval->wanted;
    eval->chores += eval->wanted_chores;
    eval->wanted = 0;
    eval->wanted_chores = 0;
    self->stats.claims++;
}

static uint32_t free_slots(const struct agent *self)
{
    size_t taken = self->busy + self->wanting + self->claimed + self->waiting.count;
    uint32_t limit = agent_slot_limit(self);
    return taken < limit ? limit - (uint32_t)taken : 0;
}

bool agent_is_slot_wanted(struct agent *self, uint32_t slot)
{
    if (slot >= AGENT_SLOTS_MAX || self->slots[slot].count == 0 || !self->slots[slot].eval)
        return false;
    uint32_t limit = agent_slot_limit(self);
    if (self->is_draining || (slot >= limit && self->busy > limit))
        return true;
    if (self->busy < limit)
        return false;
    struct agent_eval *holder = self->slots[slot].eval;
    holder->here--; /* as if the slot were free */
    agent_sum_up(self);
    bool is_wanted = agent_yielded_wants_slot(self, holder);
    for (size_t i = 0; i < self->eval_count && !is_wanted; i++) {
        const struct agent_eval *eval = self->evals[i];
        is_wanted = eval != holder && (is_open(eval) || agent_find_wanting(self, eval)) &&
                    agent_is_fairer(eval, holder);
    }
    holder->here++;
    return is_wanted;
}

void agent_claim_more(struct agent *self, uint64_t now_ms, struct agent_out *out)
{
    if (self->is_draining || self->slot_count == 0)
        return;
    bool wants = false;
    self->kept_ms = 0;
    uint32_t left = free_slots(self);
    agent_sum_up(self);
    for (; left > 0; left--) {
        struct agent_eval *eval = fairest(self, now_ms);
        if (!eval || is_kept(self, eval, left, now_ms))
            break;
        eval->wanted++;
        eval->party->here++;
        wants = true;
    }
    for (uint32_t used = self->chores + self->claimed_chores;; used++) {
        struct agent_eval *eval = fairest_for_chores(self, used, now_ms);
        if (!eval)
            break;
        eval->wanted_chores++;
        eval->party->chores++;
        count_placed(self, eval->party, 1);
        wants = true;
    }
    for (size_t i = 0; wants && i < self->eval_count; i++)
        if (self->evals[i]->wanted > 0 || self->evals[i]->wanted_chores > 0)
            agent_send_claim(self, self->evals[i], now_ms, out);
}

uint64_t agent_claim_deadline(const struct agent *self)
{
    uint64_t next = UINT64_MAX;
    for (size_t i = 0; i < self->pending_count; i++)
        if (self->pending[i].until_ms < next)
            next = self->pending[i].until_ms;
    if (self->is_draining || self->slot_count == 0)
        return next;
    bool has_slot = free_slots(self) > 0;
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct agent_eval *eval = self->evals[i];
        uint64_t at = UINT64_MAX;
        if (is_open(eval) && has_room_for_chore(self, eval, self->chores + self->claimed_chores))
            at = eval->chore_ms > eval->claim_ms ? eval->chore_ms : eval->claim_ms;
        uint64_t slot_ms = eval->claim_ms > self->kept_ms ? eval->claim_ms : self->kept_ms;
        if (has_slot && has_more(eval) && slot_ms < at)
            at = slot_ms;
        if (at < next)
            next = at;
    }
    return next;
}
