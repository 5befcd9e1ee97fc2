/* Divides the last project of an evaluation among the slots, if all its modules have measured
 * times.
 *
 * The evaluation ends when its slowest slot does. So this file predicts when each slot of the mesh
 * becomes free, schedules the waiting modules longest first, and gives the claiming slot its part
 * as one session of pytest. `pace` is the ratio of actual to predicted times so far. */
#include "loadbalance/longest_first.h"
#include "loadbalance/queue_inner.h"
#include "loadbalance/session.h"
#include "proto/base/u64.h"

#include <stdlib.h>

/* If sessions start cheaply, a longer part is cut to half its time, but not below this. */
#define PART_MS 10000

/* Returns whether no other project has or will have waiting modules, so that all slots are
 * available for this one, and whether its modules can be scheduled here. */
static bool is_last_project(const struct queue_eval *eval, const struct queue_project *project)
{
    if (eval->waiting != project->waiting || project->waiting != project->heap_count ||
        project->waiting < 2 || project->waiting > QUEUE_PART_MODULES)
        return false;
    for (uint32_t p = 0; p < eval->project_count; p++) {
        const struct queue_project *other = &eval->projects[p];
        if (other->is_known && !other->has_plan && !other->is_over)
            return false;
    }
    return true;
}

/* Returns the ms until the session that begins at `*run` ends, and moves `*run` to its last
 * attempt. */
static uint64_t predict_session_end(const struct queue_run **run, double pace, uint64_t now_ms)
{
    uint64_t sum_ms = 0;
    for (;; *run = (*run)->next) {
        const struct queue_task *task = queue_task_find((*run)->eval, &(*run)->work);
        uint64_t expected_ms = (uint64_t)(task->estimate_ms * pace);
        uint64_t elapsed_ms = (*run)->is_waiting ? 0 : now_ms - (*run)->since_ms;
        sum_ms += expected_ms > elapsed_ms ? expected_ms - elapsed_ms : 0;
        if (!(*run)->session || !(*run)->next || (*run)->next->session != (*run)->session)
            return sum_ms;
    }
}

/* Fills `free_ms` with the ms until each slot of a peer is free. The queue may list more sessions
 * than slots while the report of an end is under way; the longest sessions count then. */
static void predict_free_times(const struct queue_peer *peer, size_t slots, double pace,
                               uint64_t now_ms, uint64_t *free_ms)
{
    for (size_t i = 0; i < slots; i++)
        free_ms[i] = 0;
    for (const struct queue_run *run = peer->first; run && slots > 0; run = run->next) {
        if (run->work.m == WORK_CHORE || run->is_ended)
            continue;
        uint64_t remaining_ms = predict_session_end(&run, pace, now_ms);
        uint64_t *first = longest_first_free(free_ms, slots);
        *first = u64_max(remaining_ms, *first);
    }
}

static int compare_indexes(const void *a, const void *b)
{
    const uint32_t *x = a;
    const uint32_t *y = b;
    return (*x > *y) - (*x < *y);
}

/* Writes the indexes of the claiming slot's modules to `modules` in ascending order, and returns
 * the count. It takes the longest modules that fit into `max_ms`, and at least one. */
static size_t select_modules(const struct longest_first *list, size_t count, uint64_t max_ms,
                             uint32_t *modules)
{
    size_t taken = 0;
    uint64_t sum_ms = 0;
    for (size_t i = 0; i < count; i++) {
        if (!list[i].is_mine || (taken > 0 && sum_ms + list[i].ms > max_ms))
            continue;
        sum_ms += list[i].ms;
        modules[taken++] = list[i].m;
    }
    qsort(modules, taken, sizeof *modules, compare_indexes);
    return taken;
}

/* Lists the waiting modules. Returns 0 if one of them was never measured, has lost an attempt or
 * has a bond. */
static size_t list_modules(struct queue_project *project, double pace, struct longest_first *list)
{
    size_t count = 0;
    for (uint32_t m = 0; queue_project_next(project, &m); m++) {
        const struct queue_task *task = &project->modules[m];
        if (!task->is_measured || task->losses > 0 || task->bond)
            return 0;
        list[count++] = (struct longest_first){.m = m, .ms = (uint32_t)(task->estimate_ms * pace)};
    }
    return count;
}

/* Predicts when each slot except the claiming one is free. Returns false if there are too many. */
static bool list_other_slots(const struct queue *self, const struct queue_peer *claimant,
                             double pace, uint64_t now_ms, uint64_t *free_ms, size_t *count)
{
    *count = 0;
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct queue_peer *peer = self->peers[i];
        size_t slots = peer->load.slots - (peer == claimant && peer->load.slots > 0);
        if (*count + slots > QUEUE_PART_MODULES)
            return false;
        predict_free_times(peer, slots, pace, now_ms, free_ms + *count);
        *count += slots;
    }
    return true;
}

size_t queue_part(const struct queue_eval *eval, struct queue_project *project,
                  const struct queue_peer *claimant, double pace, uint64_t now_ms,
                  uint32_t *modules)
{
    struct longest_first list[QUEUE_PART_MODULES];
    uint64_t free_ms[QUEUE_PART_MODULES];
    size_t others;
    if (!is_last_project(eval, project))
        return 0;
    size_t count = list_modules(project, pace, list);
    if (count == 0 || !list_other_slots(eval->queue, claimant, pace, now_ms, free_ms, &others))
        return 0;
    uint64_t mine_ms = longest_first(list, count, free_ms, others);
    if (mine_ms < queue_least_ms(project))
        return 0;
    bool is_whole = others == 0 || session_is_costly(project->start_ms, mine_ms);
    uint64_t max_ms = u64_max(mine_ms / 2, PART_MS);
    return select_modules(list, count, is_whole ? mine_ms : max_ms, modules);
}
