#include "loadbalance/agent.h"

#include "loadbalance/agent_inner.h"
#include "proto/base/mem.h"

#define CHORES_DEFAULT 2

struct agent *agent_new(const struct agent_config *config)
{
    struct agent *self = mem_new(sizeof *self);
    self->config = *config;
    if (self->config.chores == 0)
        self->config.chores = CHORES_DEFAULT;
    self->resend_ms = UINT64_MAX;
    self->deadline_ms = UINT64_MAX;
    rand_init(&self->rand, config->seed);
    return self;
}

void agent_free(struct agent *self)
{
    if (!self)
        return;
    for (size_t i = 0; i < self->entry_count; i++)
        free(self->entries[i]);
    for (size_t i = 0; i < self->eval_count; i++)
        agent_eval_free(self, self->evals[i]);
    free(self->entries);
    free(self->evals);
    free(self->parties);
    free(self->pending);
    free(self);
}

void agent_out_fini(struct agent_out *out)
{
    outbox_fini(&out->said);
    free(out->effects);
    *out = (struct agent_out){0};
}

/* ---- leaders --------------------------------------------------------------------------------- */

static bool has_results(const struct agent *self, const struct agent_eval *eval)
{
    for (const struct agent_entry *entry = self->ended.first; entry; entry = entry->next)
        if (entry->eval == eval)
            return true;
    return false;
}

/* The new leader hears at once what is here, and gets the results that nobody confirmed. */
static void change_owner(struct agent *self, struct agent_eval *eval, struct ballot ballot,
                         uint64_t now_ms, struct agent_out *out)
{
    bool is_first = eval->ballot.epoch == 0;
    agent_forget_claims(self, eval);
    eval->ballot = ballot;
    eval->has_offer = false;
    eval->is_owner_lost = false;
    eval->queued = 0;
    if (is_first || eval->entries == 0)
        return;
    agent_beat(self, ballot.owner, now_ms, out);
    if (!has_results(self, eval))
        return;
    for (struct agent_entry *entry = self->ended.first; entry; entry = entry->next)
        if (entry->eval == eval)
            entry->send_ms = now_ms;
    self->resend_ms = now_ms;
}

bool agent_heed(struct agent *self, struct agent_eval *eval, struct ballot ballot, uint64_t now_ms,
                struct agent_out *out)
{
    int order = ballot_compare(ballot, eval->ballot);
    if (order > 0)
        change_owner(self, eval, ballot, now_ms, out);
    eval->is_owner_lost = eval->is_owner_lost && order < 0;
    return order >= 0;
}

static void on_owner(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    agent_heed(self, agent_eval_get(self, event->eval), event->ballot, event->now_ms, out);
}

/* Of an OFFER, or of the WORK that is rumored of one. */
static void on_offer(struct agent *self, const struct wire_offer *offer,
                     const struct agent_event *event, struct agent_out *out)
{
    struct agent_eval *eval = agent_eval_get(self, offer->eid);
    if (eval->is_dropped || !agent_heed(self, eval, offer->fence, event->now_ms, out)) {
        self->stats.ignored++;
        return;
    }
    bool is_rumor = event->msg->kind == WIRE_WORK;
    uint64_t spread = is_rumor ? (uint64_t)50 * event->peers / 32 : 0;
    uint64_t at = event->now_ms + (spread ? rand_below(&self->rand, spread + 1) : 0);
    /* A leader whose work is for others says again and again that there is some: that is no news to
     * who has just asked in vain, and must not keep it from asking those who have some for it. */
    bool is_news = !eval->has_offer || offer->queued > eval->queued;
    if (is_news || (!is_rumor && BALANCE_BREAKS(self, BALANCE_ASK_IN_VAIN))) {
        eval->claim_ms = at;
        eval->chore_ms = at;
        eval->backoff_ms = AGENT_CLAIM_MS;
    }
    eval->has_offer = offer->queued > 0;
    eval->queued = offer->queued;
    eval->weight = offer->weight ? offer->weight : 1;
    agent_eval_join(self, eval, event->submitter);
    eval->party->is_link |= event->is_link;
}

static void on_peer_lost(struct agent *self, const struct agent_event *event)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        struct agent_eval *eval = self->evals[i];
        if (eval->ballot.owner != event->peer)
            continue;
        agent_forget_claims(self, eval);
        eval->is_owner_lost = true;
        eval->has_offer = false;
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

/* The more evaluations there are, the seldomer each that has nothing for this node is asked. */
static void wait_before_next(const struct agent *self, struct agent_eval *eval, uint64_t now_ms)
{
    size_t most = AGENT_CLAIM_MAX_MS + AGENT_CLAIM_EACH_MS * self->eval_count;
    eval->claim_ms = now_ms + eval->backoff_ms;
    eval->backoff_ms *= 2;
    if (eval->backoff_ms > most)
        eval->backoff_ms = (uint32_t)most;
}

static void on_nowork(struct agent *self, const struct wire_work *nowork, uint64_t now_ms,
                      struct agent_out *out)
{
    struct agent_eval *eval = agent_eval_find(self, nowork->eid);
    struct agent_pending claim;
    if (!eval || !agent_heed(self, eval, nowork->fence, now_ms, out) ||
        !agent_answered(self, eval, now_ms, &claim)) {
        self->stats.ignored++;
        return;
    }
    eval->queued = nowork->queued;
    eval->has_offer = nowork->queued > 0;
    if (claim.slots > 0)
        wait_before_next(self, eval, now_ms);
    if (claim.chores > 0)
        eval->chore_ms = now_ms + AGENT_CHORE_MS;
}

static void take(struct agent *self, struct agent_eval *eval, const struct work *work,
                 uint32_t estimate_ms, uint64_t now_ms, struct agent_out *out)
{
    /* Already here as another attempt, whose end is as good: the next beat says so. */
    if (agent_entry_find(self, work))
        return;
    bool is_chore = work->m == WORK_CHORE;
    struct agent_entry *entry =
        agent_entry_add(self, eval, work, is_chore ? WORK_PREPARING : WORK_WAITING, now_ms);
    entry->estimate_ms = estimate_ms;
    entry->session = self->session;
    if (is_chore) {
        entry->started_ms = now_ms;
        eval->coming_ms = now_ms + AGENT_COMING_MS;
        agent_emit(out, AGENT_PREPARE, entry);
    } else {
        eval->coming_ms = 0;
    }
}

static enum work_refusal why_not(const struct agent *self, const struct agent_eval *eval,
                                 const struct work *work)
{
    const struct agent_entry *here = agent_entry_find(self, work);
    if (!eval || eval->is_dropped)
        return WORK_UNKNOWN;
    if (ballot_compare(work->ballot, eval->ballot) < 0)
        return WORK_FENCED;
    if (self->is_draining)
        return WORK_DRAINING;
    if (here && here->is_stopped) /* as another attempt, which will have no result */
        return WORK_FULL;
    return self->slot_count == 0 || self->entry_count >= WIRE_RUNNING_MAX ? WORK_FULL : 0;
}

/* With the module before it in the message. */
static bool shares_slot(const struct wire_job_ref *last, const struct wire_job_ref *job)
{
    return last && job->session && job->session == last->session && job->p == last->p;
}

struct taken {
    uint32_t modules;
    uint32_t slots; /* that they need */
    uint32_t chores;
};

static struct taken take_all(struct agent *self, struct agent_eval *eval,
                             const struct wire_assign *assign, uint64_t now_ms,
                             struct agent_out *out)
{
    struct taken taken = {0};
    const struct wire_job_ref *last = NULL;
    for (size_t i = 0; i < assign->work_count; i++) {
        const struct wire_job_ref *job = &assign->work[i];
        struct work work = {.eval = assign->eid,
                            .p = job->p,
                            .m = job->m,
                            .n = job->n,
                            .turn = job->turn,
                            .divide_ms = job->divide_ms,
                            .shortfall = job->shortfall,
                            .follows_loss = job->follows_loss,
                            .lost_on = job->lost_on,
                            .repeats = {.kinds = job->repeats, .failures = job->failures},
                            .ballot = assign->fence};
        enum work_refusal why = why_not(self, eval, &work);
        if (why) {
            agent_refuse(self, eval, assign->fence.owner, &work, why, out);
        } else if (job->m == WORK_CHORE) {
            take(self, eval, &work, job->est_ms, now_ms, out);
            taken.chores++;
        } else {
            bool is_first = !shares_slot(last, job);
            self->session += is_first;
            taken.slots += is_first;
            taken.modules++;
            take(self, eval, &work, job->est_ms, now_ms, out);
            last = job;
        }
    }
    return taken;
}

static void on_assign(struct agent *self, const struct wire_assign *assign, uint64_t now_ms,
                      struct agent_out *out)
{
    struct agent_eval *eval = agent_eval_find(self, assign->eid);
    if (eval && !eval->is_dropped)
        agent_heed(self, eval, assign->fence, now_ms, out);
    struct agent_pending claim = {0};
    if (eval && ballot_compare(assign->fence, eval->ballot) == 0)
        agent_answered(self, eval, now_ms, &claim);
    struct taken taken = take_all(self, eval, assign, now_ms, out);
    if (!eval)
        return;
    eval->queued -= taken.modules < eval->queued ? taken.modules : eval->queued;
    if (claim.chores > 0 && taken.chores == 0)
        eval->chore_ms = now_ms + AGENT_CHORE_MS;
    if (taken.slots < claim.slots && claim.eval == eval->id)
        wait_before_next(self, eval, now_ms);
    else
        eval->backoff_ms = AGENT_CLAIM_MS;
}

static void on_message(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    const struct wire_msg *msg = event->msg;
    if (msg->kind == WIRE_OFFER)
        on_offer(self, &msg->offer, event, out);
    else if (msg->kind == WIRE_WORK)
        on_offer(self,
                 &(struct wire_offer){
                     .eid = msg->work.eid, .fence = msg->work.fence, .queued = msg->work.queued},
                 event, out);
    else if (msg->kind == WIRE_NOWORK)
        on_nowork(self, &msg->nowork, event->now_ms, out);
    else if (msg->kind == WIRE_ASSIGN)
        on_assign(self, &msg->assign, event->now_ms, out);
    else if (msg->kind == WIRE_CANCEL)
        agent_on_cancel(self, &msg->cancel, event->now_ms, out);
}

/* ---- the node itself ------------------------------------------------------------------------- */

static void on_drain(struct agent *self, struct agent_out *out)
{
    self->is_draining = true;
    for (struct agent_entry *entry = self->active.first; entry; entry = entry->next)
        if (entry->phase == WORK_PREPARING)
            agent_stop(self, entry, out);
}

static void on_slots(struct agent *self, const struct agent_event *event)
{
    self->slot_count = event->slots < AGENT_SLOTS_MAX ? event->slots : AGENT_SLOTS_MAX;
    self->capacity = event->capacity < AGENT_SLOTS_MAX ? event->capacity : AGENT_SLOTS_MAX;
}

static void on_ready(struct agent *self, const struct agent_event *event)
{
    struct agent_eval *eval = agent_eval_get(self, event->eval);
    agent_ready_set(eval, event->p, event->is_ready);
    if (event->is_ready)
        eval->claim_ms = event->now_ms;
}

/* ---- steps ----------------------------------------------------------------------------------- */

/* A volunteer's chore ends as soon as it stands in the way of another evaluation. */
static void dismiss_volunteers(struct agent *self, struct agent_out *out)
{
    if (self->chores == 0 || (self->busy < self->slot_count && self->chores < self->config.chores))
        return;
    for (struct agent_entry *entry = self->active.first; entry; entry = entry->next)
        for (size_t i = 0; entry->work.turn == WORK_VOLUNTEER && i < self->eval_count; i++) {
            const struct agent_eval *other = self->evals[i];
            bool waits = other->has_offer || (other->chores > 0 && self->wanting > 0);
            if (other != entry->eval && waits && entry->phase == WORK_PREPARING)
                agent_stop(self, entry, out);
        }
}

static void settle(struct agent *self, uint64_t now_ms, struct agent_out *out)
{
    agent_time_out_claims(self, now_ms, out);
    uint64_t lease_ms = agent_serve_leases(self, out);
    uint64_t resume_ms = agent_resume_what_fits(self, out);
    agent_start_what_fits(self, now_ms, out);
    dismiss_volunteers(self, out);
    agent_claim_more(self, now_ms, out);
    agent_resend(self, now_ms, out);
    agent_beat_all(self, now_ms, out);
    if (self->is_draining && !self->is_drained && self->entry_count == 0) {
        self->is_drained = true;
        agent_emit(out, AGENT_DRAINED, NULL);
    }
    uint64_t next = agent_claim_deadline(self);
    if (self->waiting.first && self->waiting.first->since_ms + AGENT_WAIT_MS < next)
        next = self->waiting.first->since_ms + AGENT_WAIT_MS;
    if (lease_ms < next)
        next = lease_ms;
    if (resume_ms < next)
        next = resume_ms;
    if (self->resend_ms < next)
        next = self->resend_ms;
    if (self->beat_ms > 0 && self->beat_ms < next)
        next = self->beat_ms;
    self->deadline_ms = next;
}

static void take_event(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    switch (event->kind) {
    case AGENT_TICK:
        break;
    case AGENT_SLOTS:
        on_slots(self, event);
        break;
    case AGENT_MESSAGE:
        on_message(self, event, out);
        break;
    case AGENT_READY:
        on_ready(self, event);
        break;
    case AGENT_WANTS_SLOT:
        agent_on_wants_slot(self, event, out);
        break;
    case AGENT_PREPARES:
        agent_on_prepares(self, event);
        break;
    case AGENT_BEGUN:
        agent_on_begun(self, event);
        break;
    case AGENT_WAITS:
        agent_on_waits(self, event);
        break;
    case AGENT_FREED:
        agent_on_freed(self, event);
        break;
    case AGENT_ENDED:
        agent_on_ended(self, event, out);
        break;
    case AGENT_ACKED:
        agent_on_acked(self, event);
        break;
    case AGENT_PEER_LOST:
        on_peer_lost(self, event);
        break;
    case AGENT_OWNER:
        on_owner(self, event, out);
        break;
    case AGENT_DROP:
        agent_on_drop(self, event, out);
        break;
    case AGENT_DRAIN:
        on_drain(self, out);
        break;
    }
}

void agent_step(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    outbox_clear(&out->said);
    out->count = 0;
    self->now_ms = event->now_ms;
    if (self->busy > 0 && self->busy >= self->slot_count)
        self->full_ms = event->now_ms;
    self->was_stalled = agent_is_stalled(self);
    take_event(self, event, out);
    settle(self, event->now_ms, out);
    outbox_close(&out->said);
}

uint64_t agent_deadline(const struct agent *self) { return self->deadline_ms; }

/* ---- questions ------------------------------------------------------------------------------- */

static uint64_t left_ms(const struct agent_entry *entry, uint64_t now_ms)
{
    uint64_t elapsed = now_ms - entry->started_ms;
    uint64_t floor = entry->estimate_ms / 4;
    uint64_t left = entry->estimate_ms > elapsed ? entry->estimate_ms - elapsed : 0;
    return left > floor ? left : floor;
}

static uint32_t eta_ms(const struct agent *self, uint64_t now_ms)
{
    uint64_t least = UINT32_MAX;
    for (uint32_t i = 0, seen = 0; i < AGENT_SLOTS_MAX && seen < self->busy; i++) {
        const struct agent_slot *slot = &self->slots[i];
        if (slot->count == 0)
            continue;
        seen++;
        uint64_t left = slot->waiting_ms + (slot->begun ? left_ms(slot->begun, now_ms) : 0);
        least = left < least ? left : least;
    }
    return (uint32_t)least;
}

struct agent_load agent_load(const struct agent *self, uint64_t now_ms)
{
    struct agent_load load = {.slots = self->slot_count,
                              .busy = self->busy,
                              .waiting = (uint32_t)self->waiting.count + self->unbegun,
                              .chores = self->chores,
                              .results = (uint32_t)self->ended.count};
    size_t taken = self->busy + self->waiting.count;
    uint32_t limit = agent_slot_limit(self);
    load.free = taken < limit ? limit - (uint32_t)taken : 0;
    load.eta_ms = load.free > 0 || self->busy == 0 ? 0 : eta_ms(self, now_ms);
    return load;
}

struct ballot agent_ballot(const struct agent *self, uint64_t eval)
{
    const struct agent_eval *found = agent_eval_find(self, eval);
    return found ? found->ballot : (struct ballot){0};
}

size_t agent_items(const struct agent *self, uint64_t eval, uint64_t now_ms,
                   struct wire_running *list, size_t room)
{
    size_t count = 0;
    for (size_t i = 0; i < self->entry_count; i++) {
        if (eval != 0 && self->entries[i]->work.eval != eval)
            continue;
        if (count < room)
            list[count] = agent_running(self->entries[i], now_ms);
        count++;
    }
    return count;
}

struct agent_stats agent_stats(const struct agent *self) { return self->stats; }
