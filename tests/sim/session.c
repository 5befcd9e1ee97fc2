/* Simulates sessions: the modules that share a slot and run one after the other. The seed
 * determines each module's fate and duration. Like the real runner, a session may end early and
 * give its remaining modules back. The product's next_run_decide() chooses the repeats. */
#include "tests/sim/jobs.h"

#include "runner/job/next_run.h"

#include <inttypes.h>

#define TIMEOUT_MS 8000        /* A hanging module ends after this time. */
#define LIMIT_US   (4 * SIM_S) /* An older session ends if other work wants its slot. */

/* ---- the behaviour of modules ---------------------------------------------------------------- */

enum fate { PASSES, FAILS, ERRORS, SKIPS, HANGS, FLAKES, LOSES_RUNNER, KILLS_NODE };

static enum fate draw_fate(const struct sim *self, const struct work *work)
{
    const struct sim_swarm *swarm = &self->swarm;
    unsigned chance = (unsigned)(job_module_hash(self, work) % 100);
    if (chance < 4)
        return swarm->has_killers ? KILLS_NODE : PASSES;
    if (chance < 10)
        return swarm->has_losses ? LOSES_RUNNER : FAILS;
    if (chance < 15)
        return swarm->has_hangs ? HANGS : PASSES;
    if (chance < 30)
        return swarm->has_flaky ? FLAKES : PASSES;
    if (chance < 45)
        return FAILS;
    return chance < 50 ? ERRORS : chance < 55 ? SKIPS : PASSES;
}

bool session_must_fail(const struct sim *self, const struct work *work)
{
    return draw_fate(self, work) == FAILS;
}

static uint32_t draw_duration_ms(const struct sim *self, const struct sim_node *node,
                                 const struct work *work)
{
    if (draw_fate(self, work) == HANGS)
        return TIMEOUT_MS;
    uint64_t usual = 40 + job_module_hash(self, work) / 128 % 1000;
    if (job_module_hash(self, work) % 7 == 0)
        usual *= 5;
    return (uint32_t)(usual + job_hash(self, node, work) % (usual / 2 + 1));
}

static enum outcome draw_outcome(const struct sim *self, const struct sim_node *node,
                                 const struct work *work)
{
    switch (draw_fate(self, work)) {
    case FAILS:
        return OUTCOME_FAILED;
    case ERRORS:
        return OUTCOME_ERROR;
    case SKIPS:
        return OUTCOME_SKIPPED;
    case HANGS:
        return OUTCOME_TIMEOUT;
    case FLAKES:
        return job_hash(self, node, work) % 2 ? OUTCOME_FAILED : OUTCOME_PASSED;
    case PASSES:
    case LOSES_RUNNER:
    case KILLS_NODE:
        return OUTCOME_PASSED;
    }
    return OUTCOME_PASSED;
}

/* Returns how many runs of a module kill its runner or node before one succeeds. */
static unsigned count_bad_runs(const struct sim *self, const struct work *work)
{
    return 1 + (unsigned)(job_module_hash(self, work) / 1024 % 2);
}

/* ---- sessions -------------------------------------------------------------------------------- */

/* A session consists of the modules that one step of the mesh started in one slot. */
static bool is_in_session(const struct sim_job *job, unsigned slot, uint64_t step)
{
    return job->has_slot && job->work.m != WORK_CHORE && job->slot == slot && job->step == step;
}

/* Modules run in the order of their indexes, but second runs come last. */
static bool is_before(const struct sim_job *a, const struct sim_job *b)
{
    return a->has_waited != b->has_waited ? b->has_waited : a->work.m < b->work.m;
}

/* Returns the session's next waiting module, or NULL if there is none or a module is running. */
static struct sim_job *find_next_module(struct sim_node *node, unsigned slot, uint64_t step)
{
    struct sim_job *next = NULL;
    for (size_t i = 0; i < node->job_count; i++) {
        struct sim_job *job = &node->jobs[i];
        if (!is_in_session(job, slot, step))
            continue;
        if (job->kind == SIM_JOB_MODULE || job->is_starting)
            return NULL;
        if (job->kind == SIM_JOB_SITS && (!next || is_before(job, next)))
            next = job;
    }
    return next;
}

static bool shares_session(const struct sim_node *node, const struct sim_job *job)
{
    for (size_t i = 0; i < node->job_count; i++)
        if (&node->jobs[i] != job && is_in_session(&node->jobs[i], job->slot, job->step))
            return true;
    return false;
}

void session_leave_out(const struct sim_node *node, struct sim_job *job)
{
    if (job->kind != SIM_JOB_SITS || job->is_starting || job->has_waited ||
        !shares_session(node, job))
        return;
    SOMETIMES(MODULE_LEFT_OUT);
    job->has_slot = false;
}

static bool stays_whole(const struct sim *self, const struct sim_job *job)
{
    return self->now_us - job->session_us < job->work.divide_ms * SIM_MS;
}

static void report_if_long(struct sim *self, struct sim_node *node, struct sim_job job)
{
    if (job.work.divide_ms == 0 || stays_whole(self, &job))
        return;
    SOMETIMES(SUITE_LONG);
    check_long(self, &job.work);
    node_step(self, node, &(struct mesh_event){.kind = MESH_LONG, .work = job.work});
}

static void begin_module(struct sim *self, struct sim_node *node, struct sim_job *job)
{
    struct work work = job->work;
    bool was_starting = job->is_starting;
    job->kind = SIM_JOB_MODULE;
    job->is_starting = false;
    job->began_us = self->now_us;
    SIM_CHART(self, "%s: runs p%u m%u n%u of %" PRIu64 " in slot %u", node->label, work.p, work.m,
              work.n, work.eval, job->slot);
    check_begun(self, &work);
    uint32_t start_ms = was_starting ? (uint32_t)(job_hash(self, node, &work) % 400) : 0;
    const struct sim_eval *eval = load_find(self, work.eval);
    uint64_t takes =
        (eval && eval->hang_ms ? eval->hang_ms : draw_duration_ms(self, node, &work)) * SIM_MS;
    job_schedule(self, node, job, SIM_WORKED, takes);
    job_schedule(self, node, job, SIM_PROGRESS, takes / 2);
    node_step(self, node, &(struct mesh_event){.kind = MESH_BEGUN, .work = work});
    if (start_ms > 0)
        node_step(self, node,
                  &(struct mesh_event){.kind = MESH_STARTS, .work = work, .start_ms = start_ms});
}

/* Begins the module after `last`. If the slot is wanted, or by chance, the waiting modules are
 * given back instead, except for those that await their second run. */
static void continue_session(struct sim *self, struct sim_node *node, const struct sim_job *last)
{
    struct sim_job *next = find_next_module(node, last->slot, last->step);
    bool may_end = next && !stays_whole(self, next);
    bool is_old = may_end && self->now_us - next->began_us >= LIMIT_US;
    bool yields_slot = is_old && mesh_is_slot_wanted(node->mesh, last->slot);
    bool is_over = yields_slot || (may_end && sim_chance(&node->rand, 50000));
    if (yields_slot)
        SOMETIMES(SESSION_MADE_WAY);
    else if (is_old)
        SOMETIMES(SESSION_LONG);
    while (next && is_over && !next->has_waited) {
        SOMETIMES(MODULE_LEFT);
        struct sim_job taken = job_take(node, next);
        job_end(self, node, &taken, &(struct mesh_event){.ending = {.end = WORK_LEFT}});
        next = find_next_module(node, last->slot, last->step);
    }
    if (next)
        begin_module(self, node, next);
}

void runner_start(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_job *job = job_add(self, node, effect, SIM_JOB_SITS);
    const struct doc *doc = disk_find(&node->disk, job->work.eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, job->work.p) : NULL;
    if (!plan || job->work.m >= plan->module_count) {
        check_violation(self, "I12", "%s starts a module that its store does not know",
                        node->label);
        return;
    }
    const struct sim_ready *ready = job_ready(node, &job->work);
    /* As in executor_start(): refuse the module if its project is not prepared as planned. */
    struct versions_basis basis;
    resolver_find_basis(self, node, &job->work, ready ? ready->versions : NULL, &basis);
    if (!ready || !pythons_is_same(ready->python, plan->python) || !versions_fit(&basis, plan)) {
        SOMETIMES(START_REFUSED);
        job->kind = SIM_JOB_REFUSED;
        job->has_slot = false; /* executor_fail() takes none, so a stop may free it at once */
        job_schedule(self, node, job, SIM_WORKED, SIM_MS);
        return;
    }
    if (!job_is_same_tree(&ready->tree, &plan->tree))
        check_violation(self, "I19", "%s runs p%u of %" PRIu64 " from another commit's files",
                        node->label, job->work.p, job->work.eval);
    check_division(self, node, doc, &job->work);
    job->session_us = self->now_us;
    job->plan = plan->hash;
    divided_start(job, plan);
    job->python = ready->python;
    job->versions = ready->versions;
    check_started(self, node, job);
    job->is_starting = !shares_session(node, job);
    if (job->is_starting)
        job_schedule(self, node, job, SIM_WORKED, sim_draw(&node->rand, SIM_MS, 100 * SIM_MS));
    else
        SOMETIMES(SESSION);
}

/* ---- ends ------------------------------------------------------------------------------------ */

static void end_with_record(struct sim *self, struct sim_node *node, const struct sim_job *job)
{
    uint64_t sum = job_hash(self, node, &job->work);
    enum outcome outcome = draw_outcome(self, node, &job->work);
    struct doc_rec rec = {
        .p = job->work.p,
        .plan = job->plan,
        .m = job->work.m,
        .ballot = job->work.ballot,
        .n = job->work.n,
        .node = node->id,
        .addr = node->address,
        .real = true,
        .outcome = outcome,
        .blame = outcome == OUTCOME_PASSED || outcome == OUTCOME_SKIPPED ? BLAME_NONE : BLAME_TESTS,
        .start_ms = node_wall_ms(self, node) - job_took_ms(self, job),
        .ms = job_took_ms(self, job),
        .length.own_ms = job_took_ms(self, job),
        .tally = {.passed = outcome == OUTCOME_PASSED ? 1 + (uint32_t)(sum % 9) : 0,
                  .failed = outcome == OUTCOME_FAILED,
                  .errors = outcome == OUTCOME_ERROR || outcome == OUTCOME_TIMEOUT,
                  .skipped = outcome == OUTCOME_SKIPPED},
        .python = job->python,
        .notes = job->versions,
        .tier = 'A'};
    const struct doc *doc = disk_find(&node->disk, job->work.eval);
    const struct doc_found found = {.verdict = "different",
                                    .program = "tested",
                                    .first_seed = job->work.m + 1,
                                    .seed = job->work.m + 1,
                                    .size = 1};
    if (doc && doc->req && doc->req->search && session_must_fail(self, &job->work))
        rec.found = &found;
    if (outcome == OUTCOME_TIMEOUT)
        SOMETIMES(MODULE_HUNG);
    divided_record(job, &rec);
    rec.cases = hash_of(&sum, sizeof sum);
    disk_add_blob(&node->disk, &rec.cases);
    check_evidence_made(self, node, &rec.cases);
    check_ran(self, job->work.eval, &rec);
    job_end(self, node, job,
            &(struct mesh_event){
                .ending = {.end = WORK_DONE},
                .delta = &(struct delta){.id = job->work.eval, .res = &rec, .res_count = 1}});
}

static void kill_node(struct sim *self, struct sim_node *node)
{
    SOMETIMES(MODULE_KILLED_NODE);
    node_crash(self, node->index, NODE_KILLED);
    sim_push(self, &(struct sim_event){.at_us = self->now_us +
                                                sim_draw(&node->rand, 300 * SIM_MS, 3 * SIM_S),
                                       .kind = SIM_BOOT,
                                       .node = node->index});
}

static void finish_module(struct sim *self, struct sim_node *node, struct sim_job *job)
{
    enum fate fate = draw_fate(self, &job->work);
    bool is_bad = (fate == LOSES_RUNNER || fate == KILLS_NODE) &&
                  check_runs(self, &job->work) <= count_bad_runs(self, &job->work);
    if (is_bad && fate == KILLS_NODE) {
        kill_node(self, node);
        return;
    }
    if (!is_bad && job->has_slot && sim_chance(&node->rand, 300000)) {
        struct sim_job last = *job;
        job->has_slot = false; /* its output is still to be written */
        job_schedule(self, node, job, SIM_WORKED, sim_draw(&node->rand, SIM_MS, 40 * SIM_MS));
        node_step(self, node, &(struct mesh_event){.kind = MESH_FREED, .work = last.work});
        continue_session(self, node, &last);
        return;
    }
    struct sim_job taken = job_take(node, job);
    if (is_bad) {
        SOMETIMES(MODULE_LOST);
        check_lost(self, taken.work.eval, taken.work.p, taken.work.m);
        job_end(self, node, &taken,
                &(struct mesh_event){.ending = {.end = WORK_LOST, .blame = BLAME_TESTS}});
    } else {
        end_with_record(self, node, &taken);
    }
    continue_session(self, node, &taken);
}

static void requeue_module(struct sim *self, struct sim_node *node, struct sim_job *job)
{
    struct sim_job last = *job;
    SOMETIMES(MODULE_RAN_AGAIN);
    job->kind = SIM_JOB_SITS;
    job->has_waited = true;
    node_step(self, node, &(struct mesh_event){.kind = MESH_WAITS, .work = last.work});
    continue_session(self, node, &last);
}

/* The seed decides on the facts that only a real run could show. Half of the evaluations repeat as
 * with an instructor's tests, and load disturbs a fifth of the attempts that fail. */
static enum next_act decide_next(const struct sim *self, const struct sim_node *node,
                                 const struct sim_job *job)
{
    const struct work *work = &job->work;
    const struct doc *doc = disk_find(&node->disk, work->eval);
    if (!job->has_slot || !doc || !doc->req || doc->req->search)
        return NEXT_COUNT;
    uint64_t chance = job_hash(self, node, work);
    enum outcome outcome = draw_outcome(self, node, work);
    struct repeat_policy policy = {.has_given_tests = work->eval % 2 == 0,
                                   .is_strict = work->eval % 4 == 0,
                                   .is_quiet = job->is_quiet || work->turn == WORK_SECOND};
    struct module_runs runs = {.last = LAST_GOOD,
                               .has_timed_out = outcome == OUTCOME_TIMEOUT,
                               .may_pass_on = work->turn == WORK_FIRST};
    if (outcome != OUTCOME_PASSED && outcome != OUTCOME_SKIPPED) {
        bool is_shared = shares_session(node, job) && !job->has_waited;
        runs.last = is_shared && !next_run_is_once(&policy, &runs) ? LAST_BAD_SHARED : LAST_BAD;
        runs.disturbance = chance % 5 == 0 ? DISTURBANCE_LATE : DISTURBANCE_NONE;
    }
    return next_run_decide(&policy, &runs).act;
}

static void end_run(struct sim *self, struct sim_node *node, struct sim_job *job)
{
    enum next_act act = decide_next(self, node, job);
    switch (act) {
    case NEXT_COUNT:
        finish_module(self, node, job);
        break;
    case NEXT_ALONE:
    case NEXT_QUIET:
        job->is_quiet |= act == NEXT_QUIET;
        requeue_module(self, node, job);
        break;
    case NEXT_ELSEWHERE: {
        struct sim_job taken = job_take(node, job);
        job_pass_on(self, node, &taken);
        continue_session(self, node, &taken);
        break;
    }
    }
}

void session_event(struct sim *self, struct sim_node *node, struct sim_job *job,
                   const struct sim_event *event)
{
    if (event->kind == SIM_PROGRESS) {
        struct sim_job running = *job;
        node_step(
            self, node,
            &(struct mesh_event){.kind = MESH_PROGRESS, .work = job->work, .tally = {.passed = 1}});
        report_if_long(self, node, running);
    } else if (job->is_stopped || job->kind == SIM_JOB_REFUSED) {
        struct sim_job taken = job_take(node, job);
        enum work_end end = taken.is_stopped ? WORK_CANCELLED : WORK_REFUSED;
        job_end(self, node, &taken, &(struct mesh_event){.ending = {.end = end}});
        continue_session(self, node, &taken);
    } else if (event->b != (uint64_t)job->kind) {
        return;
    } else if (job->kind == SIM_JOB_SITS) {
        begin_module(self, node, job);
    } else if (job->kind == SIM_JOB_MODULE) {
        end_run(self, node, job);
    }
}
