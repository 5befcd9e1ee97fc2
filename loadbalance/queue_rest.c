/* Work stealing: finds modules that an idle slot can take from a running session.
 *
 * A session runs its modules one after the other, so a wrong estimate can leave it with a long
 * backlog while other slots are idle. Estimates are first scaled by the project's pace, the ratio
 * of actual time (`spent_ms`) to predicted time (`thought_ms`). The longest backlog is then split
 * so that both parts end at about the same time, and the idle slot gets the tail. */
#include "loadbalance/queue_inner.h"
#include "loadbalance/session.h"

double queue_pace(const struct queue *self, const struct queue_project *project,
                  const struct queue_eval *eval, uint64_t now_ms)
{
    uint64_t spent_ms = project->spent_ms;
    uint64_t thought_ms = project->thought_ms;
    for (size_t i = 0; i < self->peer_count; i++)
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next) {
            if (run->eval != eval || run->work.p != project->p || run->work.m == WORK_CHORE ||
                run->is_waiting || run->is_ended)
                continue;
            uint64_t elapsed_ms = now_ms - run->since_ms;
            uint32_t estimate_ms = project->modules[run->work.m].estimate_ms;
            /* The grace period allows for a report of the end that is still under way. */
            if (elapsed_ms > estimate_ms + QUEUE_GRACE_MS) {
                spent_ms += elapsed_ms;
                thought_ms += estimate_ms;
            }
        }
    return thought_ms > 0 ? (double)spent_ms / (double)thought_ms : 1;
}

uint64_t queue_running_ms(const struct queue *self, const struct queue_eval *eval, uint64_t now_ms)
{
    uint64_t sum_ms = 0;
    for (size_t i = 0; i < self->peer_count; i++)
        for (const struct queue_run *run = self->peers[i]->first; run; run = run->next) {
            if (run->eval != eval || run->work.m == WORK_CHORE || run->is_ended)
                continue;
            uint64_t elapsed_ms = run->is_waiting ? 0 : now_ms - run->since_ms;
            uint32_t estimate_ms = queue_task_find(eval, &run->work)->estimate_ms;
            sum_ms += estimate_ms > elapsed_ms ? estimate_ms - elapsed_ms : 0;
        }
    return sum_ms;
}

/* ---- runs that wait behind others ------------------------------------------------------------ */

static bool is_behind(const struct queue_run *run)
{
    return run->session > 0 && run->is_waiting && !run->had_turn && !run->eval->is_link;
}

void queue_run_wait(struct queue_run *run, bool is_waiting)
{
    bool was_behind = is_behind(run);
    run->is_waiting = is_waiting;
    run->had_turn = run->had_turn || !is_waiting;
    if (was_behind == is_behind(run))
        return;
    struct queue_project *project = &run->eval->projects[run->work.p];
    uint32_t estimate_ms = project->modules[run->work.m].estimate_ms;
    run->eval->behind += was_behind ? SIZE_MAX : 1;
    project->behind_ms += was_behind ? -(uint64_t)estimate_ms : estimate_ms;
}

bool queue_seems_long(const struct queue_eval *eval, const struct queue_project *project,
                      uint64_t now_ms)
{
    return project->divide_ms > 0 && project->behind_ms > 0 &&
           (double)project->behind_ms * queue_pace(eval->queue, project, eval, now_ms) >=
               project->divide_ms;
}

/* ---- tails ----------------------------------------------------------------------------------- */

/* The attempts of a session that have not begun, from `first` on. */
struct backlog {
    struct queue_run *first;
    size_t count;
    uint64_t ms; /* Their predicted duration, not scaled by `pace`. */
    double pace;
};

static struct backlog measure_backlog(struct queue_run *first)
{
    struct backlog backlog = {.first = first};
    const struct queue_project *project = &first->eval->projects[first->work.p];
    for (const struct queue_run *run = first; run && run->session == first->session;
         run = run->next) {
        backlog.ms += project->modules[run->work.m].estimate_ms;
        backlog.count++;
    }
    return backlog;
}

/* The running session keeps the larger part, because the tail must also pay for starting a
 * session. */
static struct queue_tail split_tail(const struct backlog *backlog)
{
    const struct queue_project *project = &backlog->first->eval->projects[backlog->first->work.p];
    struct queue_tail tail = {.first = backlog->first, .count = backlog->count};
    uint64_t kept_ms = 0;
    uint64_t both_ms = backlog->ms + (uint64_t)(project->start_ms / backlog->pace);
    while (tail.count > 1 && 2 * kept_ms < both_ms) {
        kept_ms += project->modules[tail.first->work.m].estimate_ms;
        tail.first = tail.first->next;
        tail.count--;
    }
    return tail;
}

struct queue_tail queue_tail_find(const struct queue *self, const struct queue_eval *eval,
                                  const struct queue_link *link, uint64_t now_ms)
{
    struct backlog longest = {0};
    double longest_ms = 0;
    const struct queue_project *project = NULL;
    double pace = 1;
    for (size_t i = 0; i < self->peer_count && eval->behind > 0; i++)
        for (struct queue_run *run = self->peers[i]->first; run; run = run->next) {
            if (run->eval != eval || !is_behind(run) || queue_task_find(eval, &run->work)->bond ||
                eval->projects[run->work.p].divide_ms > 0 ||
                (link && !(queue_link_bits(link, run->work.p) & LINK_READY)))
                continue;
            struct backlog backlog = measure_backlog(run);
            if (project != &eval->projects[run->work.p]) {
                project = &eval->projects[run->work.p];
                pace = queue_pace(self, project, eval, now_ms);
            }
            double ms = (double)backlog.ms * pace;
            if (ms >= (double)session_spare_ms(project->start_ms) && ms > longest_ms) {
                longest = backlog;
                longest.pace = pace;
                longest_ms = ms;
            }
            while (run->next && run->next->session == run->session)
                run = run->next;
        }
    return longest.count > 0 ? split_tail(&longest) : (struct queue_tail){0};
}
