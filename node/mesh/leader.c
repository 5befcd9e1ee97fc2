/* Connects the leader's queue with the mesh. The queue knows nothing of documents, so its messages
 * are completed here: an assignment gets the hash of the project's plan (its list of modules). */
#include "node/mesh/leader.h"

#include "node/mesh/give_up.h"
#include "node/mesh/led.h"
#include "node/mesh/progress.h"
#include "node/mesh/running.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

/* Returns the hash on which leader and executor must agree: that of project `p`'s plan or, before
 * there is one, that of its cloned commit. Returns 0 if there is neither. */
static uint64_t get_project_hash(const struct doc *doc, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    const struct doc_source *source = doc_source(doc, p);
    return plan ? plan->hash : source ? source->hash : 0;
}

/* Sends ASSIGN with the hash of each project, which the executor checks before it begins. A
 * preparation is preceded by the values of the request's environment variables. */
static void send_assign(struct mesh *self, uint64_t peer, struct wire_msg *msg)
{
    const struct wire_assign *assign = &msg->assign;
    const struct doc *doc = mesh_doc(self, assign->eid);
    if (!doc)
        return;
    struct wire_job_ref *jobs =
        step_copy(self, assign->work, assign->work_count * sizeof *assign->work);
    bool has_preparation = false;
    for (size_t i = 0; i < assign->work_count; i++) {
        jobs[i].plan = get_project_hash(doc, jobs[i].p);
        has_preparation = has_preparation || jobs[i].m == WORK_CHORE;
    }
    if (has_preparation && doc->req->env.count > 0) {
        struct mesh_effect *effect = step_effect(self, MESH_SEND_ENV);
        effect->eval = assign->eid;
        effect->peer = peer;
    }
    msg->assign.work = jobs;
    step_effect(self, MESH_RUNNING)->eval = assign->eid;
    step_send(self, peer, msg);
}

static void fini_queue_out(void *object) { queue_out_fini(object); }

void leader_step(struct mesh *self, const struct queue_event *event)
{
    struct queue_out *out = mem_new(sizeof *out);
    step_hold(self, out, fini_queue_out);
    queue_step(self->queue, event, out);
    for (size_t i = 0; i < out->said.count; i++) {
        struct outbox_msg *at = &out->said.list[i];
        if (at->to == OUTBOX_ALL)
            step_swim(self, (struct swim_event){.kind = SWIM_NEWS, .msg = &at->msg});
        else if (at->msg.kind == WIRE_ASSIGN)
            send_assign(self, at->to, &at->msg);
        else
            step_send(self, at->to, &at->msg);
    }
    for (size_t i = 0; i < out->gave_up_count; i++)
        give_up(self, &out->gave_up[i].work, out->gave_up[i].blame);
    for (size_t i = 0; i < self->led_count; i++) {
        const struct led *led = self->leds[i];
        enum period_kind kind = led->wait == WORK_AWAITING_MAJORITY
                                    ? PERIOD_AWAITING_REPLICAS
                                    : queue_period(self->queue, led->eval);
        own_note_period(self->own, led->eval, kind, self->now_ms);
    }
}

void leader_on_ballot(struct mesh *self, uint64_t eval, struct ballot ballot)
{
    const struct led *led = led_find(self, eval);
    if (led && ballot_compare(ballot, led->ballot) > 0)
        step_own(self, (struct own_event){.kind = OWN_HEARD, .id = eval, .fence = ballot});
}

void leader_on_refuse(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    if (!led_find(self, msg->refuse.eid))
        return;
    leader_on_ballot(self, msg->refuse.eid, msg->refuse.fence);
    step_queue(self, (struct queue_event){.kind = QUEUE_MESSAGE, .peer = peer, .msg = msg});
}

/* Returns whether the module exists and has no result yet. Progress is freed when the result
 * arrives, so progress for any other module would stay in memory. */
static bool can_progress(const struct mesh *self, const struct work *work)
{
    const struct doc *doc = led_find(self, work->eval) ? mesh_doc(self, work->eval) : NULL;
    const struct doc_plan *plan = doc ? doc_plan(doc, work->p) : NULL;
    return plan && work->m < plan->module_count && !doc_result(doc, work->p, work->m);
}

void leader_on_progress(struct mesh *self, uint64_t peer, const struct wire_progress *progress)
{
    struct doc_tally tally = {.passed = progress->passed,
                              .failed = progress->failed,
                              .errors = progress->errors,
                              .skipped = progress->skipped};
    if (progress->has_slot) {
        step_queue(self,
                   (struct queue_event){.kind = QUEUE_BEGUN, .peer = peer, .work = progress->work});
        return;
    }
    if (progress->work.m == WORK_CHORE && led_find(self, progress->work.eval)) {
        step_queue(self, (struct queue_event){.kind = QUEUE_PREPARES,
                                              .peer = peer,
                                              .work = progress->work,
                                              .step = (enum work_step)progress->activity.step});
        if (progress->activity.seconds == 0)
            step_effect(self, MESH_RUNNING)->eval = progress->work.eval;
    }
    if (progress->work.m == WORK_CHORE || progress->activity.is_import) {
        running_take_activity(self, peer, &progress->work, &progress->activity);
        return;
    }
    if (!can_progress(self, &progress->work))
        return;
    if (progress->extra_ms > 0) {
        step_queue(self, (struct queue_event){.kind = QUEUE_EXTENDED,
                                              .peer = peer,
                                              .work = progress->work,
                                              .extra_ms = progress->extra_ms});
        return;
    }
    if (progress->is_long) {
        step_queue(self,
                   (struct queue_event){.kind = QUEUE_LONG, .peer = peer, .work = progress->work});
        return;
    }
    if (progress->start_ms > 0) {
        step_queue(self, (struct queue_event){.kind = QUEUE_STARTS,
                                              .peer = peer,
                                              .work = progress->work,
                                              .took_ms = progress->start_ms});
        return;
    }
    progress_begun(self, peer, &progress->work);
    if (tally.passed + tally.failed + tally.errors + tally.skipped > 0)
        progress_update(self, peer, &progress->work, &tally);
}
