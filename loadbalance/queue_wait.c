/* Finds the steps of an evaluation's preparations, and the reason why it waits, so that its user
 * can be told. */
#include "loadbalance/queue_inner.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

/* ---- steps ----------------------------------------------------------------------------------- */

/* A chore has no step for users once another node has its project ready. */
static enum work_step step_of(const struct queue_run *run, uint64_t eval)
{
    if (run->work.eval != eval || run->eval->projects[run->work.p].ready > 0)
        return WORK_NO_STEP;
    return run->step == WORK_AWAITING_INSTALLER ? WORK_INSTALLING
           : run->step <= WORK_COLLECTING       ? run->step
                                                : WORK_NO_STEP;
}

static enum work_step earlier_of(enum work_step a, enum work_step b)
{
    return a == WORK_NO_STEP || (b != WORK_NO_STEP && b < a) ? b : a;
}

enum work_step queue_preparation_step(const struct queue *self, uint64_t eval)
{
    enum work_step earliest = WORK_NO_STEP;
    for (size_t i = 0; i < self->peer_count; i++)
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next)
            earliest = earlier_of(earliest, step_of(run, eval));
    return earliest;
}

void queue_count_steps(const struct queue *self, uint64_t eval, size_t project_count,
                       uint32_t counts[static WORK_COLLECTING + 1])
{
    const struct queue_eval *found = queue_eval_find(self, eval);
    if (!found)
        return;
    owned_mem enum work_step *steps = mem_new_array(found->project_count + 1, sizeof *steps);
    for (size_t i = 0; i < self->peer_count; i++)
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next)
            if (run->eval == found && run->step != WORK_AWAITING_INSTALLER)
                steps[run->work.p] = earlier_of(steps[run->work.p], step_of(run, eval));
    for (size_t p = 0; p < found->project_count && p < project_count; p++) {
        const struct queue_project *project = &found->projects[p];
        counts[steps[p]] += project->is_unready || (project->preparing > 0 && project->ready == 0);
    }
}

/* ---- waits ----------------------------------------------------------------------------------- */

/* A chore without a step reads its project or waits. On a full node, it waits in the end. */
static bool is_at_work(const struct queue_run *run)
{
    if (run->work.m != WORK_CHORE)
        return !run->is_waiting;
    return run->has_slot || run->step != WORK_NO_STEP || run->peer->load.free > 0;
}

/* Work may also wait for other reasons, such as a Python that no node has. */
static enum work_step find_project_wait(struct queue_eval *eval,
                                        const struct queue_project *project)
{
    const struct queue *self = eval->queue;
    enum work_step awaited = self->slots == 0 ? WORK_AWAITING_SLOT : WORK_NO_STEP;
    if (!project->is_unready && project->waiting + project->running + project->preparing == 0)
        return WORK_NO_STEP;
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct queue_peer *peer = self->peers[i];
        if (peer->load.slots == 0 || !queue_peer_fits(peer, project))
            continue;
        const struct queue_link *link = queue_link_find(eval, peer);
        if (peer->load.free == 0)
            awaited = WORK_AWAITING_SLOT;
        else if (project->is_unready && link && link->lacks_room)
            return WORK_AWAITING_CHORE;
    }
    return awaited;
}

void queue_review_waits(struct queue *self)
{
    for (size_t i = 0; i < self->eval_count; i++)
        self->evals[i]->awaited = WORK_NO_STEP;
    for (size_t i = 0; i < self->peer_count; i++) {
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next) {
            if (run->step == WORK_AWAITING_INSTALLER || run->step == WORK_AWAITING_CHORE)
                run->eval->awaited = run->step;
            else if (is_at_work(run))
                run->eval->active_ms = self->tick_ms;
        }
    }
    for (size_t i = 0; i < self->eval_count; i++) {
        struct queue_eval *eval = self->evals[i];
        for (size_t p = 0; p < eval->project_count && eval->awaited == WORK_NO_STEP &&
                           eval->active_ms < self->tick_ms;
             p++)
            eval->awaited = find_project_wait(eval, &eval->projects[p]);
        if (eval->awaited == WORK_NO_STEP)
            eval->active_ms = self->tick_ms;
    }
}

enum work_step queue_awaited(const struct queue *self, uint64_t eval)
{
    const struct queue_eval *found = queue_eval_find(self, eval);
    bool is_notable = found && found->active_ms + QUEUE_NOTABLE_WAIT_MS <= self->tick_ms;
    return is_notable ? found->awaited : WORK_NO_STEP;
}

enum period_kind queue_period(const struct queue *self, uint64_t eval)
{
    const struct queue_eval *found = queue_eval_find(self, eval);
    if (!found)
        return PERIOD_PREPARING;
    if (found->active_ms < self->tick_ms)
        return found->awaited == WORK_AWAITING_SLOT ? PERIOD_AWAITING_SLOT : PERIOD_PREPARING;
    if (found->running > found->chores)
        return PERIOD_RUNNING;
    bool is_ready = found->chores + found->unready == 0;
    return is_ready && found->waiting > 0 ? PERIOD_AWAITING_SLOT : PERIOD_PREPARING;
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
