/* How what is here ends: by itself, by its leader, or with its evaluation. */
#include "loadbalance/agent_inner.h"

/* ---- ends ------------------------------------------------------------------------------------ */

/* It sits in a slot behind others, which keep that busy. */
static bool sits_behind(const struct agent *self, const struct agent_entry *entry)
{
    return entry->phase == WORK_RUNNING && !entry->had_turn && entry->slot != AGENT_NO_SLOT &&
           self->slots[entry->slot].count > 1;
}

/* What has not begun is forgotten at once: it may come back for another slot. */
void agent_stop(struct agent *self, struct agent_entry *entry, struct agent_out *out)
{
    if (sits_behind(self, entry))
        agent_emit(out, AGENT_STOP, entry);
    if (entry->phase == WORK_WAITING || sits_behind(self, entry)) {
        agent_entry_remove(self, entry);
        return;
    }
    if (entry->phase == WORK_ENDED || entry->is_stopped)
        return;
    entry->is_stopped = true;
    agent_emit(out, AGENT_STOP, entry);
}

static void stop_all(struct agent *self, const struct agent_eval *eval, struct agent_out *out)
{
    for (size_t i = self->entry_count; i-- > 0;)
        if (self->entries[i]->eval == eval)
            agent_stop(self, self->entries[i], out);
}

void agent_on_cancel(struct agent *self, const struct wire_cancel *cancel, uint64_t now_ms,
                     struct agent_out *out)
{
    struct agent_eval *eval = agent_eval_find(self, cancel->eid);
    if (!eval || !agent_heed(self, eval, cancel->fence, now_ms, out)) {
        self->stats.ignored++;
        return;
    }
    if (cancel->all)
        stop_all(self, eval, out);
    for (size_t i = 0; i < cancel->work_count; i++) {
        const struct wire_ref *ref = &cancel->work[i];
        struct agent_entry *entry =
            agent_entry_find(self, &(struct work){.eval = cancel->eid, .p = ref->p, .m = ref->m});
        /* A new leader cancels what it adopted under its own ballot. */
        if (entry && entry->work.n == ref->n)
            agent_stop(self, entry, out);
    }
}

void agent_on_drop(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    struct agent_eval *eval = agent_eval_find(self, event->eval);
    if (!eval || eval->is_dropped)
        return;
    agent_forget_claims(self, eval);
    stop_all(self, eval, out);
    eval->has_offer = false;
    for (size_t i = self->entry_count; i-- > 0;)
        if (self->entries[i]->eval == eval && self->entries[i]->has_result)
            agent_entry_remove(self, self->entries[i]);
    eval->is_dropped = true;
    if (eval->entries == 0)
        agent_eval_forget(self, eval);
}

/* NULL: nobody waits for it. */
static struct agent_entry *entry_of_end(struct agent *self, const struct work *work,
                                        enum work_end end, uint64_t now_ms)
{
    struct agent_entry *entry = agent_entry_find(self, work);
    if (entry)
        return work_is_same(&entry->work, work) ? entry : NULL;
    if (end == WORK_CANCELLED)
        return NULL;
    struct agent_eval *eval = agent_eval_get(self, work->eval);
    if (eval->is_dropped)
        return NULL;
    if (eval->ballot.epoch == 0)
        eval->ballot = work->ballot;
    enum work_phase phase = work->m == WORK_CHORE ? WORK_PREPARING : WORK_RUNNING;
    return agent_entry_add(self, eval, work, phase, now_ms);
}

void agent_on_ended(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    const struct work_ending *ending = &event->ending;
    struct agent_entry *entry = entry_of_end(self, &ending->work, ending->end, event->now_ms);
    if (!entry || entry->has_result) {
        self->stats.ignored++;
        return;
    }
    struct agent_eval *eval = entry->eval;
    bool is_chore = entry->work.m == WORK_CHORE;
    if (ending->end == WORK_DONE) /* a quick one is over before it is said to begin */
        agent_charge(self, entry);
    agent_slot_leave(self, entry);
    if (is_chore && ending->end == WORK_DONE) {
        agent_ready_set(eval, entry->work.p, true);
        eval->claim_ms = event->now_ms;
        eval->backoff_ms = AGENT_CLAIM_MS;
    }
    if (is_chore) {
        eval->chore_ms = event->now_ms;
        eval->coming_ms = ending->end == WORK_DONE ? event->now_ms + AGENT_COMING_MS : 0;
    }
    if (ending->end == WORK_REFUSED) {
        agent_ready_set(eval, entry->work.p, false);
        agent_refuse(self, eval, eval->ballot.owner, &entry->work, WORK_UNREADY, out);
    } else if (ending->end == WORK_LEFT) {
        agent_refuse(self, eval, eval->ballot.owner, &entry->work, WORK_FULL, out);
    }
    bool is_back = ending->end == WORK_REFUSED || ending->end == WORK_LEFT;
    bool is_over = entry->is_stopped && ending->end == WORK_CANCELLED;
    if (is_over || is_back || eval->is_dropped) {
        agent_entry_remove(self, entry);
        return;
    }
    entry->ending = *ending;
    if (ending->took_ms > entry->waited_ms)
        entry->ending.took_ms -= (uint32_t)entry->waited_ms;
    agent_entry_move(self, entry, WORK_ENDED);
    agent_entry_keep_result(self, entry);
    agent_send_result(self, entry, event->now_ms, out);
}

void agent_on_freed(struct agent *self, const struct agent_event *event)
{
    struct agent_entry *entry = agent_entry_find(self, &event->work);
    if (!entry || !work_is_same(&entry->work, &event->work) || entry->slot == AGENT_NO_SLOT) {
        self->stats.ignored++;
        return;
    }
    agent_slot_leave(self, entry);
    if (entry->work.m == WORK_CHORE)
        entry->eval->coming_ms = event->now_ms + AGENT_COMING_MS;
    else
        agent_entry_move(self, entry, WORK_ENDED);
}

/* NULL, and counted, where this attempt has no slot. */
static struct agent_entry *find_in_slot(struct agent *self, const struct work *work)
{
    struct agent_entry *entry = agent_entry_find(self, work);
    if (entry && work_is_same(&entry->work, work) && entry->slot < AGENT_SLOTS_MAX)
        return entry;
    self->stats.ignored++;
    return NULL;
}

void agent_on_begun(struct agent *self, const struct agent_event *event)
{
    struct agent_entry *entry = find_in_slot(self, &event->work);
    if (!entry)
        return;
    entry->work.repeats = event->work.repeats;
    agent_slot_begin(self, entry, event->now_ms);
}

void agent_on_waits(struct agent *self, const struct agent_event *event)
{
    struct agent_entry *entry = find_in_slot(self, &event->work);
    if (entry)
        agent_slot_wait(self, entry);
}

void agent_on_wants_slot(struct agent *self, const struct agent_event *event, struct agent_out *out)
{
    if (event->work.m != WORK_CHORE) {
        const struct agent_entry *module = find_in_slot(self, &event->work);
        if (module)
            agent_yield(self, module, out);
        return;
    }
    struct agent_entry *entry = agent_entry_find(self, &event->work);
    if (!entry || entry->phase != WORK_PREPARING || entry->wants_slot ||
        entry->slot != AGENT_NO_SLOT) {
        self->stats.ignored++;
        return;
    }
    entry->wants_slot = true;
    entry->asked_ms = event->now_ms;
    self->wanting++;
}

void agent_on_acked(struct agent *self, const struct agent_event *event)
{
    struct agent_entry *entry = agent_entry_find(self, &event->work);
    if (!entry || !entry->has_result || !work_is_same(&entry->work, &event->work)) {
        self->stats.ignored++;
        return;
    }
    entry->eval->is_owner_lost = false;
    agent_entry_remove(self, entry);
}
