/* Keeps the latest test counts of each running module in a list. A node records its own modules,
 * and a leader also those that other nodes report with PROGRESS. */
#include "node/mesh/progress.h"

#include "node/mesh/step.h"
#include "proto/base/mem.h"

#define REPORT_INTERVAL_MS 500 /* The minimum time between two reports of a module's counts. */

struct progress {
    struct work work;
    struct doc_tally tally;
    uint64_t reported_ms; /* When the counts were last sent to the leader. */
    struct progress *next;
};

static struct progress *find_progress(const struct mesh *self, const struct work *work)
{
    for (struct progress *at = self->progress; at; at = at->next)
        if (work_is_same(&at->work, work))
            return at;
    return NULL;
}

struct doc_tally progress_tally(const struct mesh *self, const struct work *work)
{
    const struct progress *progress = find_progress(self, work);
    return progress ? progress->tally : (struct doc_tally){0};
}

void progress_forget(struct mesh *self, uint64_t eval, uint32_t p, uint32_t m)
{
    for (struct progress **at = &self->progress; *at;) {
        struct progress *progress = *at;
        const struct work *work = &progress->work;
        if (work->eval == eval && (m == WORK_CHORE || (work->p == p && work->m == m))) {
            *at = progress->next;
            free(progress);
        } else {
            at = &progress->next;
        }
    }
}

void progress_free(struct mesh *self)
{
    for (struct progress *at = self->progress, *next; at; at = next) {
        next = at->next;
        free(at);
    }
}

static void send_progress(struct mesh *self, const struct work *work, const struct doc_tally *tally)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS,
                           .progress = {.work = *work,
                                        .passed = tally->passed,
                                        .failed = tally->failed,
                                        .errors = tally->errors,
                                        .skipped = tally->skipped}};
    if (work->ballot.owner != self->self)
        step_send(self, work->ballot.owner, &msg);
}

void progress_begun(struct mesh *self, uint64_t peer, const struct work *work)
{
    step_queue(self, (struct queue_event){
                         .kind = QUEUE_BEGUN, .peer = peer ? peer : self->self, .work = *work});
    step_effect(self, MESH_RUNNING)->eval = work->eval;
    if (!peer)
        send_progress(self, work, &(struct doc_tally){0});
}

void progress_update(struct mesh *self, uint64_t peer, const struct work *work,
                     const struct doc_tally *tally)
{
    struct progress *progress = find_progress(self, work);
    if (!progress) {
        progress = mem_new(sizeof *progress);
        progress->work = *work;
        progress->next = self->progress;
        self->progress = progress;
    }
    progress->tally = *tally;
    step_effect(self, MESH_RUNNING)->eval = work->eval;
    if (!peer && progress->reported_ms + REPORT_INTERVAL_MS <= self->now_ms) {
        progress->reported_ms = self->now_ms;
        send_progress(self, work, tally);
    }
}

void progress_extend(struct mesh *self, const struct work *work, uint32_t extra_ms)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS,
                           .progress = {.work = *work, .extra_ms = extra_ms}};
    step_send(self, work->ballot.owner, &msg);
}

void progress_report_startup(struct mesh *self, const struct work *work, uint32_t start_ms)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS,
                           .progress = {.work = *work, .start_ms = start_ms}};
    step_send(self, work->ballot.owner, &msg);
}

void progress_report_long(struct mesh *self, const struct work *work)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS, .progress = {.work = *work, .is_long = true}};
    struct ballot ballot = agent_ballot(self->agent, work->eval); /* the leader may have changed */
    if (ballot.epoch > 0)
        step_send(self, ballot.owner, &msg);
}

void progress_report_activity(struct mesh *self, const struct work *work,
                              const struct work_activity *activity)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS,
                           .progress = {.work = *work, .activity = *activity}};
    struct ballot ballot = agent_ballot(self->agent, work->eval); /* the leader may have changed */
    step_send(self, ballot.epoch > 0 ? ballot.owner : work->ballot.owner, &msg);
}

void progress_report_slot(struct mesh *self, const struct work *work)
{
    struct wire_msg msg = {.kind = WIRE_PROGRESS, .progress = {.work = *work, .has_slot = true}};
    step_send(self, work->ballot.owner, &msg);
}
