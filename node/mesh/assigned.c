#include "node/mesh/assigned.h"

#include "node/mesh/share.h"
#include "node/mesh/step.h"
#include "node/mesh/tree.h"

static void to_agent(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    step_agent(self, (struct agent_event){.kind = AGENT_MESSAGE, .peer = peer, .msg = msg});
}

/* A ballot that only a worker knows, of a leader that has died since, would stall the worker for
 * ever: replication does not bring it to the present leader. */
static void tell_higher_ballot(struct mesh *self, uint64_t peer, const struct wire_offer *offer)
{
    struct ballot known = agent_ballot(self->agent, offer->eid);
    struct wire_msg msg = {.kind = WIRE_REFUSE,
                           .refuse = {.eid = offer->eid, .fence = known, .why = WORK_FENCED}};
    if (mesh_is_worker(self, self->self) && ballot_compare(known, offer->fence) > 0)
        step_send(self, peer, &msg);
}

bool assigned_offer(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    const struct doc *doc = mesh_doc(self, msg->offer.eid);
    if (!doc || !doc->req)
        return false;
    tell_higher_ballot(self, peer, &msg->offer);
    if (!mesh_is_over(doc))
        step_agent(self, (struct agent_event){.kind = AGENT_MESSAGE,
                                              .peer = peer,
                                              .submitter = doc->req->who,
                                              .is_link = mesh_is_by_link(doc),
                                              .msg = msg});
    return true;
}

/* A chore is of the commit that its leader knows of. */
static bool is_chore_known(const struct doc *doc, const struct wire_job_ref *job,
                           const struct doc_plan *plan)
{
    const struct doc_source *source = doc_source(doc, job->p);
    if (doc_is_uncloned(doc, job->p))
        return false;
    if (doc_knows_plan(doc, job->p, job->plan)) /* its result tells the leader our sets */
        return true;
    if (!source)
        return job->plan == 0 || plan;
    return source->hash == job->plan || (plan && plan->hash == job->plan);
}

static bool is_known(const struct doc *doc, const struct wire_job_ref *job)
{
    const struct doc_plan *plan = doc ? doc_plan(doc, job->p) : NULL;
    if (!doc || !doc->req || job->p >= doc->req->project_count)
        return false;
    if (job->m == WORK_CHORE)
        return is_chore_known(doc, job, plan);
    return plan && plan->hash == job->plan && job->m < plan->module_count;
}

/* Says whether the plan here rests on sets of versions, and is not the leader's. */
static bool may_have_other_sets(const struct doc *doc, const struct wire_job_ref *job)
{
    const struct doc_plan *plan = doc ? doc_plan(doc, job->p) : NULL;
    if (plan)
        return plan->use_count > 0 && plan->hash != job->plan;
    return doc && doc_own_sets(doc).count > 0 && job->m != WORK_CHORE;
}

static void refuse(struct mesh *self, uint64_t peer, const struct wire_assign *assign,
                   const struct wire_ref *refs, size_t count, enum work_refusal why)
{
    struct wire_msg msg = {.kind = WIRE_REFUSE,
                           .refuse = {.eid = assign->eid,
                                      .fence = assign->fence,
                                      .why = (uint8_t)why,
                                      .work = refs,
                                      .work_count = count}};
    if (count > 0)
        step_send(self, peer, &msg);
}

/* The rest of the message, for the agent. */
static void take_jobs(struct mesh *self, uint64_t peer, const struct wire_msg *msg,
                      const struct wire_job_ref *jobs, size_t count)
{
    const struct wire_assign *assign = &msg->assign;
    struct wire_msg *known = step_copy(self, msg, sizeof *msg);
    known->assign.work = jobs;
    known->assign.work_count = count;
    for (size_t i = 0; i < count; i++)
        if (jobs[i].m == WORK_CHORE)
            tree_begins(self, mesh_doc(self, assign->eid),
                        &(struct work){.eval = assign->eid,
                                       .p = jobs[i].p,
                                       .m = WORK_CHORE,
                                       .n = jobs[i].n,
                                       .ballot = assign->fence});
    if (count > 0)
        to_agent(self, peer, known);
}

bool assigned_work(struct mesh *self, uint64_t peer, const struct wire_msg *msg, bool can_wait)
{
    const struct wire_assign *assign = &msg->assign;
    const struct doc *doc = mesh_doc(self, assign->eid);
    struct wire_job_ref *jobs = step_scratch(self, (assign->work_count + 1) * sizeof *jobs);
    struct wire_ref *refs = step_scratch(self, (assign->work_count + 1) * sizeof *refs);
    size_t known = 0;
    size_t unknown = 0;
    bool is_late = doc && mesh_is_over(doc);
    for (size_t i = 0; i < assign->work_count; i++) {
        const struct wire_job_ref *job = &assign->work[i];
        if (!is_late && may_have_other_sets(doc, job)) {
            if (can_wait) /* for the leader's sets; if ours are earlier, a chore brings them there */
                return false;
            step_agent(self,
                       (struct agent_event){.kind = AGENT_READY, .eval = doc->id, .p = job->p});
        }
        if (is_late || !is_known(doc, job))
            refs[unknown++] = (struct wire_ref){.p = job->p, .m = job->m, .n = job->n};
        else
            jobs[known++] = *job;
    }
    if (unknown > 0 && !is_late && can_wait)
        return false;
    refuse(self, peer, assign, refs, unknown, is_late ? WORK_UNKNOWN : WORK_UNREADY);
    take_jobs(self, peer, msg, jobs, known);
    return true;
}

void assigned_confirmed(struct mesh *self, uint64_t peer, const struct wire_result_ok *ok)
{
    for (size_t i = 0; i < ok->done_count; i++) {
        const struct wire_done *done = &ok->done[i];
        struct work work = {
            .eval = ok->eid, .p = done->p, .m = done->m, .n = done->n, .ballot = done->fence};
        if (!share_confirmed(self, peer, &work))
            step_agent(self, (struct agent_event){.kind = AGENT_ACKED, .work = work});
    }
}
