/* How attempts end, as their nodes report it, and what a beat says of those that have not. */
#include "loadbalance/queue_inner.h"

/* ---- ends ------------------------------------------------------------------------------------ */

/* Did it fail on each node that takes work and meets its needs? Or has no such node been there for
 * too long? */
static bool is_hopeless(const struct queue *self, const struct queue_eval *eval,
                        struct queue_project *project, uint64_t now_ms)
{
    bool is_anybody = false;
    bool has_tried_all = true;
    bool has_sick = false;
    for (size_t i = 0; i < self->peer_count && has_tried_all; i++) {
        const struct queue_peer *peer = self->peers[i];
        const struct queue_link *link = queue_link_find(eval, peer);
        has_sick |= peer->load.is_sick && queue_peer_fits(peer, project);
        if (peer->load.is_draining || peer->load.slots == 0 || !queue_peer_fits(peer, project))
            continue;
        is_anybody = true;
        has_tried_all = link && (queue_link_bits(link, project->p) & LINK_FAILED);
    }
    if (is_anybody || (self->slots == 0 && !has_sick)) { /* workers may yet come */
        project->lacking_ms = 0;
        return is_anybody && has_tried_all;
    }
    project->lacking_ms = project->lacking_ms ? project->lacking_ms : now_ms;
    return project->lacking_ms + QUEUE_LACK_MS <= now_ms;
}

void queue_judge_chore(struct queue *self, struct queue_eval *eval, struct queue_project *project,
                       uint64_t now_ms, struct queue_out *out)
{
    if (!project->is_unready ||
        (project->failures < QUEUE_PREPARES_MAX && !is_hopeless(self, eval, project, now_ms)))
        return;
    struct work work = {.eval = eval->id,
                        .p = project->p,
                        .m = WORK_CHORE,
                        .n = project->chore.n,
                        .ballot = eval->ballot};
    project->chore.state = TASK_GIVEN_UP;
    queue_project_refresh(eval, project);
    queue_give_up(self, &work, BLAME_CLUSTER, out);
}

/* The chore failed on that node; another may do better. */
static void on_unprepared(struct queue *self, struct queue_run *run,
                          const struct queue_event *event, struct queue_out *out)
{
    struct queue_eval *eval = run->eval;
    struct queue_project *project = &eval->projects[run->work.p];
    struct queue_link *link = queue_link_get(eval, run->peer);
    queue_run_free(run);
    if (event->ending.blame == BLAME_PROJECT) {
        queue_project_hold(eval, project, event->now_ms + QUEUE_HOLD_MS);
        return;
    }
    if (project->ready == 0 && project->failures < QUEUE_PREPARES_MAX &&
        queue_peer_fits(link->peer, project))
        project->failures++;
    queue_link_set(eval, link, project->p, LINK_FAILED, 0);
    queue_judge_chore(self, eval, project, event->now_ms, out);
}

static void chore_done(struct queue *self, struct queue_run *run, uint32_t took_ms)
{
    struct queue_eval *eval = run->eval;
    struct queue_link *link = queue_link_get(eval, run->peer);
    uint32_t p = run->work.p;
    if (took_ms > 0) {
        uint64_t before_ms = self->has_prepared ? self->prepare_ms : took_ms;
        self->prepare_ms = (uint32_t)((before_ms * 7 + (uint64_t)took_ms * 3) / 10);
        self->has_prepared = true;
        eval->projects[p].prepare_ms = took_ms;
    }
    queue_link_set(eval, link, p, LINK_READY, LINK_FAILED);
    queue_run_free(run);
}

static struct queue_run *find_run(const struct queue *self, uint64_t peer_id,
                                  const struct work *work, bool is_refused)
{
    struct queue_peer *peer = queue_peer_find(self, peer_id);
    struct queue_eval *eval = queue_eval_find(self, work->eval);
    if (!peer || !eval)
        return NULL;
    struct queue_run *run = NULL;
    if (work->m == WORK_CHORE) {
        run = queue_run_find_chore(peer, work->eval, work->p);
    } else {
        struct queue_task *task = queue_task_find(eval, work);
        run = task ? task->run : NULL;
    }
    if (!run || run->peer != peer)
        return NULL;
    /* A refusal names no ballot: an adopted attempt may be given back, too. */
    bool is_same = is_refused ? run->work.n == work->n : work_is_same(&run->work, work);
    return is_same ? run : NULL;
}

void queue_refused(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    const struct wire_refuse *refuse = &event->msg->refuse;
    for (size_t i = 0; i < refuse->work_count; i++) {
        const struct wire_ref *ref = &refuse->work[i];
        struct work work = {.eval = refuse->eid, .p = ref->p, .m = ref->m, .n = ref->n};
        struct queue_run *run = find_run(self, event->peer, &work, true);
        if (!run) {
            self->stats.duplicates++;
            continue;
        }
        if (refuse->why == WORK_UNREADY && ref->m != WORK_CHORE)
            queue_link_set(run->eval, queue_link_get(run->eval, run->peer), ref->p, 0, LINK_READY);
        queue_lose(self, run, LOSS_NONE, event->now_ms, out);
    }
}

/* The time so far was not the module's. */
void queue_starts(struct queue *self, const struct queue_event *event)
{
    struct queue_run *run = find_run(self, event->peer, &event->work, false);
    if (!run || run->work.m == WORK_CHORE)
        return;
    struct queue_project *project = &run->eval->projects[run->work.p];
    if (event->took_ms > project->start_ms)
        project->start_ms = event->took_ms;
    if (!run->is_waiting && !run->is_ended)
        run->since_ms = event->now_ms;
}

void queue_begun(struct queue *self, const struct queue_event *event)
{
    struct queue_run *run = find_run(self, event->peer, &event->work, false);
    if (run)
        run->eval->active_ms = event->now_ms;
    if (run && run->work.m == WORK_CHORE)
        run->has_slot = true;
    else if (run)
        repeats_add(&queue_task_find(run->eval, &run->work)->repeats, event->work.repeats);
    if (!run || !(run->is_waiting || run->is_starting))
        return;
    queue_charge(run);
    queue_run_wait(run, false);
    run->is_starting = false;
    run->since_ms = event->now_ms;
}

void queue_long(struct queue *self, const struct queue_event *event)
{
    struct queue_run *run = find_run(self, event->peer, &event->work, false);
    if (!run)
        return;
    run->eval->projects[run->work.p].divide_ms = 0;
    run->eval->looked_ms = 0;
}

void queue_extended(struct queue *self, const struct queue_event *event)
{
    struct queue_run *run = find_run(self, event->peer, &event->work, false);
    if (run && event->extra_ms > run->extra_ms)
        run->extra_ms = event->extra_ms;
}

void queue_prepares(struct queue *self, const struct queue_event *event)
{
    struct queue_run *run = find_run(self, event->peer, &event->work, false);
    if (run)
        run->step = event->step;
}

void queue_ended(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    struct queue_run *run = find_run(self, event->peer, &event->ending.work, false);
    if (!run) {
        self->stats.duplicates++;
        return;
    }
    bool is_chore = run->work.m == WORK_CHORE;
    struct queue_task *task = queue_task_find(run->eval, &run->work);
    bool is_lost = event->ending.end == WORK_LOST && !is_chore;
    if (task && task->state != TASK_WAITING &&
        (is_lost || (event->ending.is_passed_on && (!task->is_second || task->shortfall > 0)))) {
        task->shortfall = task->is_second ? 0 : event->ending.shortfall;
        task->is_second |= !is_lost;
        task->passed_by = event->peer;
        task->passed_ms = event->now_ms;
        run->eval->is_news = true;
    }
    switch (event->ending.end) {
    case WORK_DONE:
        if (is_chore) {
            run->eval->projects[run->work.p].moved_ms = event->now_ms;
            chore_done(self, run, event->ending.took_ms);
        } else {
            queue_charge(run);
            run->is_ended = true;
            run->since_ms = event->now_ms;
        }
        break;
    case WORK_LOST:
        queue_lose(self, run, event->ending.blame == BLAME_CLUSTER ? LOSS_CLUSTER : LOSS_RUNNER,
                   event->now_ms, out);
        break;
    case WORK_UNPREPARED:
        if (is_chore)
            on_unprepared(self, run, event, out);
        else
            queue_lose(self, run, LOSS_CLUSTER, event->now_ms, out);
        break;
    case WORK_REFUSED:
    case WORK_LEFT:
    case WORK_CANCELLED:
        queue_lose(self, run, LOSS_NONE, event->now_ms, out);
        break;
    }
}

/* ---- what the nodes say ---------------------------------------------------------------------- */

/* An attempt shows whether an earlier leader had divided its project. If not, the project's modules
 * on that node are one session, from which idle slots can take later. */
static void adopt_division(struct queue *self, struct queue_project *project, struct queue_run *run)
{
    const struct queue_run *last = run->previous;
    if (run->work.divide_ms == 0)
        project->divide_ms = 0;
    else if (last && last->session && last->eval == run->eval && last->work.p == project->p)
        run->session = last->session;
    else
        run->session = ++self->session;
}

static void adopt(struct queue *self, struct queue_peer *peer, const struct wire_running *item,
                  uint64_t now_ms, struct queue_out *out)
{
    struct queue_eval *eval = queue_eval_find(self, item->work.eval);
    struct queue_project *project = eval ? queue_project_find(eval, item->work.p) : NULL;
    struct queue_task *task = project ? queue_task_find(eval, &item->work) : NULL;
    if (!task || item->phase == WORK_ENDED)
        return;
    bool is_chore = item->work.m == WORK_CHORE;
    bool is_wanted = is_chore ? !project->is_over : task->state == TASK_WAITING;
    if (!is_wanted) {
        queue_cancel_work(eval, peer, &item->work, out);
        return;
    }
    if (is_chore)
        queue_link_set(eval, queue_link_get(eval, peer), project->p, LINK_PREPARING, 0);
    else
        queue_task_leave(eval, project, item->work.m, TASK_RUNNING);
    struct queue_run *run = queue_run_add(self, eval, peer, &item->work, now_ms);
    if (!is_chore)
        adopt_division(self, project, run);
    queue_run_wait(run, item->phase == WORK_WAITING);
    self->stats.adopted++;
}

/* The attempt that is known, or is as good: a node runs a module or a chore once. */
static struct queue_run *known_run(struct queue *self, struct queue_peer *peer,
                                   const struct wire_running *item)
{
    struct queue_eval *eval = queue_eval_find(self, item->work.eval);
    if (!eval)
        return NULL;
    if (item->work.m == WORK_CHORE)
        return queue_run_find_chore(peer, eval->id, item->work.p);
    struct queue_task *task = queue_task_find(eval, &item->work);
    return task && task->run && task->run->peer == peer ? task->run : NULL;
}

void queue_beat(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    struct queue_peer *peer = queue_peer_find(self, event->peer);
    if (!peer) {
        self->stats.ignored++;
        return;
    }
    peer->beat_ms = event->now_ms;
    uint64_t beat = ++self->beat;
    const struct wire_beat *said = &event->msg->beat;
    for (size_t i = 0; i < said->running_count; i++) {
        const struct wire_running *item = &said->running[i];
        struct queue_run *run = known_run(self, peer, item);
        if (run && item->phase == WORK_ENDED && !work_is_same(&run->work, &item->work) &&
            !BALANCE_BREAKS(self, BALANCE_LOSS_TWICE)) {
            continue; /* an earlier attempt, whose end was taken; its result comes once more */
        } else if (run) {
            run->beat = beat;
            run->work = item->work;
            if (run->is_waiting && item->phase != WORK_WAITING)
                run->since_ms = event->now_ms - item->elapsed_ms;
            queue_run_wait(run, item->phase == WORK_WAITING);
        } else {
            adopt(self, peer, item, event->now_ms, out);
        }
    }
    uint64_t grace = QUEUE_GRACE_MS + 4 * (uint64_t)peer->load.rtt_us / 1000;
    for (struct queue_run *run = peer->first, *next; run; run = next) {
        next = run->next;
        if (run->beat != beat && !run->is_ended && run->since_ms + grace < event->now_ms)
            queue_lose(self, run, LOSS_CLUSTER, event->now_ms, out);
    }
}
