/* The checker's state, and its record of the modules that really ran.
 *
 * These are the rules that the checker enforces. Search tests/sim/ for a rule's id to see its exact
 * conditions. They allow for the gaps with tokens in docs/internals/protocol.md, "Known gaps".
 *
 *   I1, I2    After a 202 with k replicas, k nodes have stored the evaluation, and it exists as
 *             long as one of them does.
 *   I3, I4    Every module ends with exactly one result, which comes from a run that ended that
 *             way.
 *   I5        Stored records can be read again.
 *   I6        No work is handed out under an old ballot or without a majority. A promise is stored
 *             before it is given, and is kept.
 *   I7        A ballot has one final result, which has a majority or is provisional.
 *   I8        Only a provisional result is ever replaced, and all nodes get the committed one.
 *   I9        A node never shows fewer completed modules than before, even after a restart.
 *   I12       A node uses no more slots than it has, and runs each attempt once.
 *   I13       No node reports an incarnation that never existed.
 *   I14, I15  All messages have a valid size and encoding, and a changed datagram is refused.
 *   I16       A seed has the same hash in every process and build.
 *   I17, I18  Only a leader clones, and only the replicas and the accepting node get the token.
 *   I19       Results belong to the commit and the files of their plan.
 *   I20       When a result is first stored, two nodes have its details, unless there is no second
 *             node.
 *   I22       A stress test counts the first batch that fails.
 *   I23, I24  A deleted evaluation disappears from all nodes, and nothing else is deleted before it
 *             expires.
 *   I25       The results of a project come from one version of Python.
 *   I26       A divided module counts each test once.
 *   I28       Results and files survive the replacement of all nodes.
 *   I29       An acknowledged evaluation is cancelled only on request, and no id is accepted twice.
 *   I30       A leader without a majority holds back a fault of the mesh, and such a fault never
 *             replaces a plan that worked.
 *   I31       A read shows all that other nodes have shown, and waits for a silent peer only once.
 *   I32       Stopped, dead and retired members cause the right refusals and warnings, also after a
 *             restart.
 *   I33       The results with one list of packages come from one set of versions.
 *   I34       A short suite stays in one session, also after a loss, and a long one is divided.
 *   M1 to M3  Leader, queue and agent are consistent after every step (node/own/invariants.c,
 *             loadbalance/invariants.c).
 *   A1 to A3  All nodes agree on an assignment. No attempt or change is lost, limits hold, and
 *             clocks do not reorder attempts.
 *   W1 to W3  A worker is never a replica, has no results of other nodes, and forgets final
 *             evaluations.
 *   L1, L3    After the faults, all nodes have the same documents and see exactly the live members.
 *   L2        Every accepted evaluation ends, and so does every drain.
 *   L4        No module waits for 25 s while all slots are idle.
 *   L5        Live replicas have the sources until the end, and no token is stored afterwards.
 *   L6, L7    Every file of a final evaluation is on three nodes, and lost documents and files are
 *             restored.
 *   L8        A node catches up, and then has everything that its live peers had at its start.
 *   L9, L10   All nodes give a retry the same evaluation, the warning about stale data ends, and
 *             successors retire their predecessors.
 *   L11       A hanging suite or a slow installation starves no other evaluation, and a wait has a
 *             reason.
 */
#include "tests/sim/check_inner.h"
#include "tests/sim/jobs.h"

#include "proto/base/mem.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#define HATCH_US (29 * SIM_S) /* 30 s by a clock that may be a little fast */

struct check *check_new(void) { return mem_new(sizeof(struct check)); }

void check_free(struct check *self_owned)
{
    if (!self_owned)
        return;
    free(self_owned->losses);
    free(self_owned->debts);
    free(self_owned->fences);
    free(self_owned->runs);
    free(self_owned->ran);
    free(self_owned->puts);
    free(self_owned->shown);
    free(self_owned->minted);
    free(self_owned->holders);
    free(self_owned->evidence);
    free(self_owned);
}

void check_violation(struct sim *self, const char *id, const char *fmt, ...)
{
    char text[512];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    SIM_CHART(self, "VIOLATION %s: %s", id, text);
    sim_mix_bytes(self, text, strlen(text));
    if (self->violations == 0)
        self->first_violation = id;
    if (self->violations++ < CHECK_MAX_SHOWN && !self->options.is_quiet)
        printf("violation %s seed %" PRIu64 " mode %s nodes %u at %" PRIu64 ".%03u s: %s\n", id,
               self->options.seed, sim_mode_name(self->options.mode), self->node_count,
               self->now_us / SIM_S, (unsigned)(self->now_us / SIM_MS % 1000), text);
}

/* ---- ballots --------------------------------------------------------------------------------- */

struct check_fence *check_fence_of(struct sim *self, uint64_t eval, struct ballot ballot)
{
    struct check *check = self->check;
    for (size_t i = 0; i < check->fence_count; i++)
        if (check->fences[i].eval == eval && ballot_compare(check->fences[i].ballot, ballot) == 0)
            return &check->fences[i];
    CHECK_ADD(check, fences, fence_count, fence_room,
              (struct check_fence){.eval = eval, .ballot = ballot, .first_us = self->now_us});
    return &check->fences[check->fence_count - 1];
}

const struct doc_fence *check_newest_fence(struct sim *self, uint64_t eval)
{
    const struct doc_fence *newest = NULL;
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct doc *doc = disk_find(&self->nodes[i].disk, eval);
        if (doc && doc->fence &&
            (!newest || ballot_compare(newest->ballot, doc->fence->ballot) < 0))
            newest = doc->fence;
    }
    return newest;
}

/* One of two replicas need not wait while the other is known not to run: it did not for a moment,
 * since shortly before the ballot was made. */
#define ALONE_US (20 * SIM_S)
static bool is_last_of_two(struct sim *self, const struct check_fence *fence)
{
    for (size_t i = 0; fence->rep_count == 2 && i < fence->rep_count; i++) {
        const struct sim_node *node = node_by_id(self, id_node_short(&fence->reps[i]));
        if (!node || !node->is_up || node->up_since_us + ALONE_US > fence->first_us)
            return true;
    }
    return false;
}

bool check_majority(struct sim *self, const struct doc_fence *fence, uint64_t eval,
                    check_rep_fn *fn, struct ballot ballot)
{
    size_t count = 0;
    for (size_t i = 0; i < fence->rep_count; i++) {
        const struct sim_node *node = node_by_id(self, id_node_short(&fence->reps[i]));
        const struct doc *doc = node ? disk_find(&node->disk, eval) : NULL;
        if (!node || (doc && fn(doc, ballot)) || disk_loss(&node->disk, eval) == DOCS_LOST_RESULT)
            count++;
    }
    return 2 * count > fence->rep_count;
}

bool check_is_hatch_due(struct sim *self, uint64_t eval, struct ballot ballot)
{
    const struct check_fence *fence = check_fence_of(self, eval, ballot);
    return self->now_us - fence->first_us >= HATCH_US || is_last_of_two(self, fence);
}

/* ---- what ran -------------------------------------------------------------------------------- */

static struct check_run *run_of(struct sim *self, uint64_t eval, uint32_t p, uint32_t m)
{
    struct check *check = self->check;
    for (size_t i = 0; i < check->run_count; i++) {
        struct check_run *run = &check->runs[i];
        if (run->eval == eval && run->p == p && run->m == m)
            return run;
    }
    CHECK_ADD(check, runs, run_count, run_room, (struct check_run){.eval = eval, .p = p, .m = m});
    return &check->runs[check->run_count - 1];
}

unsigned check_runs(struct sim *self, const struct work *work)
{
    return run_of(self, work->eval, work->p, work->m)->begun;
}

void check_begun(struct sim *self, const struct work *work)
{
    if (run_of(self, work->eval, work->p, work->m)->begun++)
        SOMETIMES(MODULE_TWICE);
}

void check_long(struct sim *self, const struct work *work)
{
    run_of(self, work->eval, work->p, WORK_CHORE)->may_be_divided = true;
}

/* I34: a module starts apart from its suite only for a reason that the rule names. A third attempt
 * stands for the two losses that make a suspect. */
void check_division(struct sim *self, const struct sim_node *node, const struct doc *doc,
                    const struct work *work)
{
    const struct doc_plan *plan = doc_plan(doc, work->p);
    bool has_reason = doc->req->search || doc->req->options.together.count > 0 ||
                      plan->is_divided || plan->is_undivided || work->n > 2;
    uint64_t recorded_ms = 0;
    for (uint32_t m = 0; m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_result(doc, work->p, m);
        has_reason |= (rec && !rec->real) || run_of(self, work->eval, work->p, m)->lost > 1;
        recorded_ms += rec ? rec->length.own_ms : 0;
    }
    struct check_run *project = run_of(self, work->eval, work->p, WORK_CHORE);
    project->may_be_divided |=
        has_reason || recorded_ms >= REPEATS_WHOLE_MS || project->tests_ms >= REPEATS_WHOLE_MS;
    if (work->divide_ms > 0 && work->follows_loss)
        SOMETIMES(SUITE_RESTARTED);
    if (work->divide_ms == 0 && !project->may_be_divided)
        check_violation(self, "I34", "%s starts p%u m%u n%u of %" PRIu64 " apart from a short suite",
                        node->label, work->p, work->m, work->n, work->eval);
}

/* Modules of one project that come in one step share a slot, in the plan's order. */
static bool is_session(const struct sim_job *before, const struct sim_job *job)
{
    return before->work.m != WORK_CHORE && before->step == job->step &&
           before->work.eval == job->work.eval && before->work.p == job->work.p &&
           before->work.m < job->work.m;
}

void check_started(struct sim *self, struct sim_node *node, const struct sim_job *job)
{
    uint64_t used = 0;
    for (size_t i = 0; i < node->job_count && job->has_slot; i++) {
        const struct sim_job *other = &node->jobs[i];
        if (!other->has_slot)
            continue;
        used |= UINT64_C(1) << other->slot;
        if (other->slot == job->slot && other->ticket != job->ticket && !is_session(other, job))
            check_violation(self, "I12", "%s gives slot %u away twice", node->label, job->slot);
    }
    if (used >> (node->slots + node->spares))
        check_violation(self, "I12", "%s has %u slots and uses slot %u", node->label, node->slots,
                        job->slot);
}

void check_ran(struct sim *self, uint64_t eval, const struct doc_rec *rec)
{
    struct check *check = self->check;
    run_of(self, eval, rec->p, WORK_CHORE)->tests_ms += rec->length.own_ms;
    if (run_of(self, eval, rec->p, rec->m)->finished++ == 0)
        self->progress_us = self->now_us;
    CHECK_ADD(check, ran, ran_count, ran_room,
              (struct check_ran){.eval = eval,
                                 .plan = rec->plan,
                                 .node = rec->node,
                                 .p = rec->p,
                                 .m = rec->m,
                                 .n = rec->n,
                                 .ballot = rec->ballot,
                                 .outcome = rec->outcome,
                                 .tally = rec->tally});
}

void check_lost(struct sim *self, uint64_t eval, uint32_t p, uint32_t m)
{
    run_of(self, eval, p, m)->lost++;
}

static bool has_run(const struct check *check, uint64_t eval, const struct doc_rec *rec)
{
    for (size_t i = 0; i < check->ran_count; i++) {
        const struct check_ran *ran = &check->ran[i];
        if (ran->eval == eval && ran->p == rec->p && ran->m == rec->m && ran->n == rec->n &&
            ran->node == rec->node && ran->plan == rec->plan &&
            ballot_compare(ran->ballot, rec->ballot) == 0)
            return ran->outcome == rec->outcome &&
                   memcmp(&ran->tally, &rec->tally, sizeof ran->tally) == 0;
    }
    return false;
}

/* I22: of a search the lowest seed that fails is counted, and what comes behind it is skipped. */
static void check_search(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    const struct doc_rec *first = doc_search_state(doc).found;
    for (size_t i = 0; i < doc->seal->vec_count; i++) {
        const struct doc_rec *rec = &doc->seal->vec[i];
        const struct work work = {.eval = doc->id, .p = rec->p, .m = rec->m};
        bool is_behind = first && rec->m > first->m;
        if (rec->real && !is_behind && (rec == first) != session_must_fail(self, &work))
            check_violation(self, "I22", "%s: the search %" PRIu64 " does not end where it fails",
                            node->label, doc->id);
        if (rec->real || rec->outcome != OUTCOME_SKIPPED)
            continue;
        SOMETIMES(SEARCH_CLOSED);
        if (!is_behind)
            check_violation(self, "I22", "%s: the search %" PRIu64 " skipped m%u", node->label,
                            doc->id, rec->m);
    }
}

void check_seal_truth(struct sim *self, struct sim_node *node, const struct doc *doc)
{
    const struct doc_seal *seal = doc->seal;
    const struct sim_eval *eval = load_find(self, doc->id); /* a node may not know the request yet */
    bool is_search = eval && eval->req.search;
    if (is_search && doc->req)
        check_search(self, node, doc);
    for (size_t i = 0; i < seal->vec_count; i++) {
        const struct doc_rec *rec = &seal->vec[i];
        if (i > 0 && (seal->vec[i - 1].p > rec->p ||
                      (seal->vec[i - 1].p == rec->p && seal->vec[i - 1].m >= rec->m)))
            check_violation(self, "I7", "%s: the seal of %" PRIu64 " counts p%u m%u twice",
                            node->label, doc->id, rec->p, rec->m);
        if (rec->cached)
            SOMETIMES(KEPT);
        if (rec->real && !has_run(self->check, doc->id, rec))
            check_violation(self, "I4", "%s: %" PRIu64 " p%u m%u n%u: nothing that ran ended so",
                            node->label, doc->id, rec->p, rec->m, rec->n);
        if (rec->real || (seal->cancelled && rec->outcome == OUTCOME_CANCELLED) ||
            (is_search && rec->outcome == OUTCOME_SKIPPED))
            continue;
        SOMETIMES(MODULE_GIVEN_UP);
        const struct check_run *run = run_of(self, doc->id, rec->p, rec->m);
        if (run->lost < 2 && rec->blame != BLAME_CLUSTER)
            check_violation(self, "I4", "%s: %" PRIu64 " p%u m%u was given up after %u losses",
                            node->label, doc->id, rec->p, rec->m, run->lost);
    }
}
