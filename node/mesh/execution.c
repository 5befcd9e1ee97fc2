/* Connects the agent, which decides what runs in this node's slots, with the runner.
 *
 * The first half turns the agent's effects into effects for the host, and fetches a project's files
 * before its preparation. The second half handles the end of an attempt. The result of a module, or
 * a failed preparation with a log, goes to a second node before it is stored (share.h). The plan
 * (list of modules) from a successful preparation is stored here first, and then reported. */
#include "node/mesh/execution.h"

#include "node/doc/doc_json.h"
#include "node/mesh/ending.h"
#include "node/mesh/evidence.h"
#include "node/mesh/excerpt.h"
#include "node/mesh/failure.h"
#include "node/mesh/led.h"
#include "node/mesh/pending.h"
#include "node/mesh/progress.h"
#include "node/mesh/replicas.h"
#include "node/mesh/share.h"
#include "node/mesh/step.h"
#include "node/mesh/tree.h"
#include "proto/base/mem.h"

/* Bytes of an encoded plan. The message in reject_large_plan() repeats this number. */
#define PLAN_MAX (8u << 20)

/* ---- the agent's effects --------------------------------------------------------------------- */

static void end_preparation(struct mesh *self, const struct work *work, enum work_end end)
{
    tree_ended(self, work, end);
    ending_notify_agent(self,
                        &(struct work_ending){.work = *work, .end = end, .blame = BLAME_CLUSTER});
}

/* Starts the preparation, or first fetches the missing archives of the project and the instructor's
 * tests. */
static void start_preparation(struct mesh *self, const struct work *work)
{
    const struct doc *doc = mesh_doc(self, work->eval);
    if (!doc || !doc->req || work->p >= doc->req->project_count) {
        end_preparation(self, work, WORK_UNPREPARED);
        return;
    }
    if (tree_is_old(self, work, NULL)) {
        end_preparation(self, work, WORK_CANCELLED);
        return;
    }
    struct doc_project project;
    doc_project(doc, work->p, &project);
    const struct hash wanted[] = {project.bundle, project.base.bundle, doc->req->overlay};
    struct hash missing[countof(wanted)];
    size_t count = 0;
    for (size_t i = 0; i < countof(wanted); i++)
        if (!mesh_has_blob(self, &wanted[i]))
            missing[count++] = wanted[i];
    if (count == 0) {
        step_effect(self, MESH_PREPARE)->work = *work;
        return;
    }
    uint64_t sources[WIRE_SOURCES_MAX + 1] = {work->ballot.owner};
    size_t source_count = 1 + replicas_list(self, doc, sources + 1);
    pending_fetch(self, &(struct pending_blobs){.blobs = missing, .count = count}, sources,
                  source_count)
        ->work = *work;
}

void execution_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok)
{
    if (fetch->is_unwanted || tree_is_old(self, &fetch->work, NULL))
        end_preparation(self, &fetch->work, WORK_CANCELLED);
    else if (!is_ok)
        end_preparation(self, &fetch->work, WORK_UNPREPARED);
    else
        step_effect(self, MESH_PREPARE)->work = fetch->work;
}

/* The leader may not know the plan's sets yet, even if they came from another project. */
static void encode_plan(const struct doc *doc, const struct doc_plan *plan, struct buf *out)
{
    struct doc_set sets[DOC_USES_MAX];
    struct delta delta = {.id = doc->id, .sets.items = sets, .plans = plan, .plan_count = 1};
    for (size_t i = 0; i < plan->use_count; i++) {
        const struct doc_set *set = doc_sets_find(doc_own_sets(doc), plan->uses[i].list);
        if (set)
            sets[delta.sets.count++] = *set;
    }
    delta_encode(&delta, out);
}

/* Encodes the stored result of a module or the plan of a preparation, if the document has it. */
static void encode_result(const struct mesh *self, const struct work *work, struct buf *out)
{
    const struct doc *doc = mesh_doc(self, work->eval);
    if (!doc)
        return;
    const struct doc_plan *plan = doc_plan(doc, work->p);
    const struct doc_rec *rec = work->m == WORK_CHORE ? NULL : doc_result(doc, work->p, work->m);
    if (work->m == WORK_CHORE && plan)
        encode_plan(doc, plan, out);
    else if (rec)
        delta_encode(&(struct delta){.id = work->eval, .res = rec, .res_count = 1}, out);
}

/* Returns the end to report. A finished attempt counts as cancelled if its plan or commit has been
 * replaced since, so that the leader repeats it. */
static enum work_end revalidate_end(const struct mesh *self, const struct work_ending *ending)
{
    const struct work *work = &ending->work;
    const struct doc *doc = mesh_doc(self, work->eval);
    if (ending->end != WORK_DONE || !doc || doc->seal || mesh_is_over(doc))
        return ending->end;
    bool has_result = work->m == WORK_CHORE
                          ? doc_plan(doc, work->p) && !tree_is_old(self, work, NULL)
                          : doc_result(doc, work->p, work->m) != NULL;
    return has_result || OWN_BREAKS(self, OWN_OLD_PLAN_DONE) ? WORK_DONE : WORK_CANCELLED;
}

static void report_result(struct mesh *self, const struct agent_effect *effect)
{
    const struct work *work = &effect->ending.work;
    bool is_led_here = effect->owner == self->self;
    if (effect->is_repeat)
        excerpt_poll_soon(self);
    if ((effect->is_repeat && OWN_BREAKS(self, OWN_NO_RESEND) && !is_led_here) ||
        share_send(self, effect->owner, work))
        return;
    struct work_ending ending = effect->ending;
    ending.end = revalidate_end(self, &ending);
    if (is_led_here) {
        ending_confirm(self, self->self, &ending);
        return;
    }
    owned_buf delta = BUF_INIT;
    const struct failure *failure = failure_find(self, work->eval, work->p);
    if (ending.end == WORK_UNPREPARED && ending.blame == BLAME_CLUSTER) {
        if (failure)
            delta_encode(&failure->delta, &delta);
    } else if (ending.end == WORK_DONE || ending.end == WORK_UNPREPARED) {
        encode_result(self, work, &delta);
    }
    ending_send(self, effect->owner, &ending, &delta, false);
}

static void apply_agent_effect(struct mesh *self, const struct agent_effect *effect)
{
    struct mesh_effect *to;
    switch (effect->kind) {
    case AGENT_PREPARE:
        start_preparation(self, &effect->work);
        break;
    case AGENT_START:
        /* The project must be prepared again, for another commit. */
        if (tree_is_other(self, &effect->work)) {
            ending_notify_agent(self,
                                &(struct work_ending){.work = effect->work, .end = WORK_REFUSED});
            break;
        }
        [[fallthrough]];
    case AGENT_GIVE_SLOT:
        to = step_effect(self, effect->kind == AGENT_START ? MESH_START : MESH_GIVE_SLOT);
        to->work = effect->work;
        to->slot = effect->slot;
        to->estimate_ms = effect->estimate_ms;
        if (effect->work.m == WORK_CHORE)
            progress_report_slot(self, &effect->work);
        break;
    case AGENT_STOP:
        pending_stop(self, &effect->work);
        break;
    case AGENT_RESULT:
        report_result(self, effect);
        break;
    case AGENT_DRAINED:
        self->is_agent_drained = true;
        break;
    }
}

static void fini_agent_out(void *object) { agent_out_fini(object); }

void execution_step(struct mesh *self, const struct agent_event *event)
{
    struct agent_out *out = mem_new(sizeof *out);
    step_hold(self, out, fini_agent_out);
    agent_step(self->agent, event, out);
    for (size_t i = 0; i < out->count; i++)
        apply_agent_effect(self, &out->effects[i]);
    for (size_t i = 0; i < out->said.count; i++)
        step_send(self, out->said.list[i].to, &out->said.list[i].msg);
    if (event->kind == AGENT_ENDED)
        share_drop_unsent(self, &event->ending.work);
}

/* ---- the runner's events --------------------------------------------------------------------- */

/* A plan must fit into one message, and is sent again as a part of the final result. */
static bool is_too_large(const struct delta *plan)
{
    owned_buf text = BUF_INIT;
    delta_encode(plan, &text);
    return text.len > PLAN_MAX;
}

/* Frees the slot at once. The end is reported to the agent when `delta` is durable. */
static void append_end(struct mesh *self, const struct delta *delta,
                       const struct work_ending *ending)
{
    step_agent(self, (struct agent_event){.kind = AGENT_FREED, .work = ending->work});
    pending_append(self, PENDING_END, delta)->ending = *ending;
}

/* Stores a failed preparation in place of a plan that is too large to send. */
static void reject_large_plan(struct mesh *self, const struct delta *delta, const struct work *work)
{
    struct doc_plan plan = {
        .p = work->p,
        .ballot = work->ballot,
        .tree = delta->plans[0].tree,
        .is_over_limit = true,
        .setup = {.outcome = OUTCOME_SETUP_FAILED,
                  .blame = BLAME_PROJECT,
                  .message = "the names of its test modules have more than 8 MiB in total",
                  .addr = self->config.self.address}};
    append_end(
        self, &(struct delta){.id = work->eval, .plans = &plan, .plan_count = 1},
        &(struct work_ending){.work = *work, .end = WORK_UNPREPARED, .blame = BLAME_PROJECT});
}

void execution_begun(struct mesh *self, const struct work *work)
{
    step_agent(self, (struct agent_event){.kind = AGENT_BEGUN, .work = *work});
    progress_begun(self, 0, work);
}

void execution_ended(struct mesh *self, const struct work_ending *ending, const struct delta *delta)
{
    const struct work *work = &ending->work;
    bool is_preparation = work->m == WORK_CHORE;
    bool is_failure = ending->end == WORK_UNPREPARED && ending->blame == BLAME_CLUSTER;
    if (ending->end == WORK_LEFT && OWN_BREAKS(self, OWN_LOSE_LEFT))
        return;
    if (!is_preparation)
        progress_forget(self, work->eval, work->p, work->m);
    if (is_preparation &&
        tree_is_old(self, work, delta && delta->plan_count == 1 ? &delta->plans[0] : NULL)) {
        self->counters.other_trees++;
        end_preparation(self, work, WORK_CANCELLED);
        return;
    }
    /* Plans can differ in their logs and parts, and a second one would void the results so far. */
    if (work->turn == WORK_HELPER || work->turn == WORK_VOLUNTEER) {
        end_preparation(self, work, ending->end == WORK_DONE ? WORK_DONE : WORK_LEFT);
        return;
    }
    if (is_preparation)
        tree_ended(self, work, ending->end);
    if (delta && is_failure) {
        failure_keep(self, work, delta);
        led_update_needs(self, work->eval, work->p);
    }
    if (delta && is_preparation && !is_failure && is_too_large(delta)) {
        reject_large_plan(self, delta, work);
        return;
    }
    if (delta && (!is_preparation || evidence_list(delta).count > 0)) {
        share_begin(self, delta, ending);
    } else if (delta && !is_failure) {
        append_end(self, delta, ending);
        return;
    }
    ending_notify_agent(self, ending);
}
