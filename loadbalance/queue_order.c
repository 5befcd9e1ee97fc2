/* Decides whether a suite runs in order, for the modules that failed without those before them.
 *
 * Such a module is deferred, and its node keeps the result. The suite is long as soon as its
 * finished and running modules total REPEATS_SHORT_SUITE_MS: then the nodes are told that their
 * results stand. It is short if all other modules end before that: then the deferred modules wait
 * again, for one run from the suite's start. If the suite has bonds, that run may include their
 * modules, so the deferred modules become one bond, which stays in one process after a loss. */
#include "loadbalance/queue_inner.h"

#include "proto/base/u64.h"

void queue_order_count(struct queue_project *project, struct queue_task *task,
                       struct run_length length)
{
    if (task->ran_ms > 0 || length.own_ms == 0)
        return;
    task->ran_ms = length.own_ms;
    project->ran_ms += length.own_ms;
    project->startup_ms = (uint32_t)u64_max(project->startup_ms, length.startup_ms);
}

/* The time of a running module may all be start-up. Where that counts once, so does only the
 * longest of them. */
static uint64_t add_running(const struct queue_project *project, uint64_t sum_ms, uint64_t more_ms)
{
    return project->startup_ms > 0 ? u64_max(sum_ms, more_ms) : sum_ms + more_ms;
}

/* The time that a module has run by its node's last beat. A silent node may be dead. */
static uint64_t measure_run(const struct queue_project *project, const struct queue_run *run)
{
    uint64_t from_ms = run->since_ms + run->extra_ms, beat_ms = run->peer->beat_ms;
    bool is_running =
        !run->is_starting && !run->is_ended && project->modules[run->work.m].ran_ms == 0;
    return is_running && beat_ms > from_ms ? beat_ms - from_ms : 0;
}

/* Of a session, only the module that began last still runs. The sessions of an earlier leader are
 * not known, so their modules count when they have ended. */
static uint64_t measure_running(const struct queue_eval *eval, const struct queue_project *project,
                                const struct queue_peer *peer)
{
    uint64_t sum_ms = 0;
    const struct queue_run *last = NULL;
    for (const struct queue_run *run = peer->first; run; run = run->next) {
        if (run->eval == eval && run->work.p == project->p && run->work.m != WORK_CHORE &&
            ballot_compare(run->work.ballot, eval->ballot) == 0 && !run->is_waiting &&
            (!last || run->since_ms >= last->since_ms))
            last = run;
        if (last && (!run->session || !run->next || run->next->session != run->session)) {
            sum_ms = add_running(project, sum_ms, measure_run(project, last));
            last = NULL;
        }
    }
    return sum_ms;
}

/* Asks for the kept result. Its attempt counts as ended, so the module runs again if the node
 * refuses, dies or does not respond. */
static void ask_for_result(struct queue_eval *eval, struct queue_project *project, uint32_t m,
                           uint64_t now_ms, struct queue_out *out)
{
    struct queue_task *task = &project->modules[m];
    struct queue_peer *peer = queue_peer_find(eval->queue, task->deferred_by);
    if (!peer) {
        task->lost_on = task->deferred_by;
        queue_task_wait(eval, project, m);
        return;
    }
    struct wire_ref ref = {.p = project->p, .m = m, .n = task->deferred_n};
    struct work work = {.eval = eval->id, .p = ref.p, .m = m, .n = ref.n, .ballot = eval->ballot};
    task->state = TASK_RUNNING;
    queue_run_add(eval->queue, eval, peer, &work, now_ms)->is_ended = true;
    outbox_add(&out->said, peer->id, WIRE_STANDS)->stands =
        (struct wire_stands){.eid = eval->id, .fence = eval->ballot, .work = ref};
}

/* The run ends with the last deferred module. */
static uint32_t estimate_order_ms(const struct queue_project *project)
{
    uint64_t ms = project->ran_ms + project->startup_ms;
    for (size_t m = project->module_capacity;
         m-- > 0 && project->modules[m].state != TASK_DEFERRED;)
        ms -= project->modules[m].ran_ms;
    return (uint32_t)u64_min(ms, UINT32_MAX);
}

struct order_check queue_order_check(const struct queue *self, uint64_t eval, uint32_t p)
{
    struct queue_eval *found = queue_eval_find(self, eval);
    const struct queue_project *project = found ? queue_project_find(found, p) : NULL;
    struct order_check check = {0};
    bool knows_all = true;
    for (size_t m = 0; project && project->order_ms > 0 && m < project->module_capacity; m++) {
        const struct queue_task *task = &project->modules[m];
        if (!task->deferred_by || (task->state != TASK_WAITING && task->state != TASK_RUNNING))
            continue;
        check.ms = project->order_ms;
        check.failed += task->repeats.failed_count;
        knows_all &= task->repeats.failed_count > 0;
    }
    check.failed = knows_all ? check.failed : 0;
    return check;
}

static uint32_t find_any_bond(const struct queue_project *project)
{
    uint32_t bond = 0;
    for (size_t m = 0; m < project->module_capacity && !bond; m++)
        bond = project->modules[m].bond;
    return bond;
}

void queue_order_decide(struct queue_eval *eval, struct queue_project *project, uint64_t now_ms,
                        struct queue_out *out)
{
    if (project->length == LENGTH_OPEN &&
        project->ran_ms + project->startup_ms >= REPEATS_SHORT_SUITE_MS)
        project->length = LENGTH_LONG;
    bool is_long = project->length == LENGTH_LONG;
    if (!project->has_deferred || (!is_long && project->waiting + project->running > 0))
        return;
    project->has_deferred = false;
    if (project->length == LENGTH_OPEN)
        project->length = LENGTH_SHORT;
    project->order_ms = project->length == LENGTH_SHORT ? estimate_order_ms(project) : 0;
    uint32_t bond = is_long ? 0 : find_any_bond(project);
    for (uint32_t m = 0; m < project->module_capacity; m++) {
        if (project->modules[m].state != TASK_DEFERRED)
            continue;
        if (is_long) {
            ask_for_result(eval, project, m, now_ms, out);
        } else {
            project->modules[m].bond = bond;
            queue_task_wait(eval, project, m);
        }
    }
}

void queue_order_tick(struct queue_eval *eval, uint64_t now_ms, struct queue_out *out)
{
    for (size_t p = 0; p < eval->project_count; p++) {
        struct queue_project *project = &eval->projects[p];
        if (!project->has_deferred || project->length != LENGTH_OPEN)
            continue;
        uint64_t running_ms = project->startup_ms;
        for (size_t i = 0; i < eval->link_count; i++)
            running_ms = add_running(project, running_ms,
                                     measure_running(eval, project, eval->links[i]->peer));
        if (project->ran_ms + running_ms < REPEATS_SHORT_SUITE_MS)
            continue;
        project->length = LENGTH_LONG;
        queue_order_decide(eval, project, now_ms, out);
    }
}

void queue_order_defer(struct queue_run *run, uint64_t now_ms, struct queue_out *out)
{
    struct queue_eval *eval = run->eval;
    struct queue_project *project = &eval->projects[run->work.p];
    struct queue_task *task = &project->modules[run->work.m];
    task->deferred_by = run->peer->id;
    task->deferred_n = run->work.n;
    queue_run_free(run);
    task->state = TASK_DEFERRED;
    project->has_deferred = true;
    queue_order_decide(eval, project, now_ms, out);
}

enum work_order queue_order_of(const struct queue_project *project, const struct queue_task *task)
{
    if (task == &project->chore)
        return WORK_UNORDERED;
    if (project->length == LENGTH_LONG)
        return task->deferred_by ? WORK_ALONE : WORK_LONG;
    if (task->deferred_by)
        return task->is_second && task->repeats.alike ? WORK_LONG : WORK_FROM_START;
    bool is_apart = task->losses > 0 || task->passed_by;
    return is_apart && project->length == LENGTH_GUESSED ? WORK_UNORDERED : WORK_MAY_DEFER;
}
