/* Finds the evaluations that wait for a slot, so that their users can be told. */
#include "loadbalance/queue_inner.h"

#include "proto/base/u64.h"

/* A chore without a step reads its project or waits. On a full node, it waits in the end. */
static bool is_at_work(const struct queue_run *run)
{
    if (run->work.m != WORK_CHORE)
        return !run->is_waiting;
    return run->has_slot || run->step != WORK_NO_STEP || run->peer->load.free > 0;
}

/* Work may also wait for other reasons, such as a Python that no node has. */
static bool is_behind_others(const struct queue *self, const struct queue_project *project)
{
    if (!project->is_unready && project->waiting + project->running + project->preparing == 0)
        return false;
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct queue_peer *peer = self->peers[i];
        if (peer->load.slots > 0 && peer->load.free == 0 && queue_peer_fits(peer, project))
            return true;
    }
    return self->slots == 0;
}

void queue_review_waits(struct queue *self)
{
    for (size_t i = 0; i < self->peer_count; i++)
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next)
            if (is_at_work(run))
                run->eval->active_ms = self->tick_ms;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct queue_eval *eval = self->evals[i];
        bool waits = false;
        for (size_t p = 0; p < eval->project_count && !waits && eval->active_ms < self->tick_ms;
             p++)
            waits = is_behind_others(self, &eval->projects[p]);
        if (!waits)
            eval->active_ms = self->tick_ms;
    }
}

bool queue_waits_for_slot(const struct queue *self, uint64_t eval)
{
    const struct queue_eval *found = queue_eval_find(self, eval);
    return found && found->active_ms + QUEUE_NOTABLE_WAIT_MS <= self->tick_ms;
}

struct work_slots queue_slots(const struct queue *self)
{
    struct work_slots slots = {0};
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct queue_load *load = &self->peers[i]->load;
        if (load->is_draining)
            continue;
        slots.total += load->slots;
        slots.busy += load->slots - (uint32_t)u64_min(load->free, load->slots);
    }
    return slots;
}
