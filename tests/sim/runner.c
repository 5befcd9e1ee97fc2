/* What runs on a node: the chores, and what they have in common with modules (session.c). How long
 * it takes and how it ends follows from the seed and the attempt, so that the truth is known. */
#include "tests/sim/jobs.h"

#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define MODULES_MAX 9 /* of a project */

/* ---- the truth ------------------------------------------------------------------------------- */

uint64_t job_module_hash(const struct sim *self, const struct work *work)
{
    return sim_hash3(self->options.seed, work->eval, work->p, work->m);
}

uint64_t job_hash(const struct sim *self, const struct sim_node *node, const struct work *work)
{
    return sim_hash3(job_module_hash(self, work), work->n ^ (uint64_t)work->ballot.epoch << 32,
                     work->ballot.owner, node->id);
}

enum chore_fate { CHORE_DOES, CHORE_FAILS_HERE, CHORE_FAILS };

static enum chore_fate chore_fate_of(const struct sim *self, const struct sim_node *node,
                                     const struct work *work)
{
    if (self->unready >> node->index & 1)
        return CHORE_FAILS_HERE;
    if (!self->swarm.has_unready)
        return CHORE_DOES;
    if (sim_hash3(self->options.seed, work->eval, work->p, 7) % 8 == 0)
        return CHORE_FAILS;
    if (self->is_calm)
        return CHORE_DOES;
    return job_hash(self, node, work) % 8 == 0 ? CHORE_FAILS_HERE : CHORE_DOES;
}

/* ---- jobs ------------------------------------------------------------------------------------ */

struct sim_job *job_find(struct sim_node *node, const struct work *work)
{
    for (size_t i = 0; i < node->job_count; i++)
        if (work_is_same(&node->jobs[i].work, work))
            return &node->jobs[i];
    return NULL;
}

static struct sim_job *find_ticket(struct sim_node *node, uint64_t ticket)
{
    for (size_t i = 0; i < node->job_count; i++)
        if (node->jobs[i].ticket == ticket)
            return &node->jobs[i];
    return NULL;
}

void job_schedule(struct sim *self, struct sim_node *node, const struct sim_job *job,
                  enum sim_kind kind, uint64_t after_us)
{
    sim_push(self, &(struct sim_event){.at_us = self->now_us + after_us,
                                       .kind = kind,
                                       .node = node->index,
                                       .life = node->life,
                                       .a = job->ticket,
                                       .b = job->kind});
}

struct sim_job *job_add(struct sim *self, struct sim_node *node, const struct mesh_effect *effect,
                        enum sim_job_kind kind)
{
    if (job_find(node, &effect->work))
        check_violation(self, "I12", "%s starts one attempt twice: eval %" PRIu64 " p%u m%u n%u",
                        node->label, effect->work.eval, effect->work.p, effect->work.m,
                        effect->work.n);
    node->jobs = mem_grow(node->jobs, &node->job_room, node->job_count + 1, sizeof *node->jobs);
    struct sim_job *job = &node->jobs[node->job_count++];
    *job = (struct sim_job){.ticket = self->next_ticket++,
                            .work = effect->work,
                            .slot = effect->slot,
                            .kind = kind,
                            .has_slot = kind == SIM_JOB_SITS,
                            .step = node->step,
                            .began_us = self->now_us};
    return job;
}

struct sim_ready *job_ready(const struct sim_node *node, const struct work *work)
{
    for (size_t i = 0; i < node->ready_count; i++)
        if (node->ready[i].work.eval == work->eval && node->ready[i].work.p == work->p)
            return &node->ready[i];
    return NULL;
}

static void make_ready(struct sim_node *node, const struct sim_job *job)
{
    struct sim_ready *ready = job_ready(node, &job->work);
    if (!ready) {
        node->ready =
            mem_grow(node->ready, &node->ready_room, node->ready_count + 1, sizeof *node->ready);
        ready = &node->ready[node->ready_count++];
    }
    *ready = (struct sim_ready){
        .work = job->work, .tree = job->tree, .python = job->python, .versions = job->versions};
}

/* Of the commit that the document has now; 0 for an upload. */
static struct hash tree_of(const struct sim_node *node, const struct work *work)
{
    const struct doc *doc = disk_find(&node->disk, work->eval);
    struct doc_project project = {0};
    if (doc && doc->req && work->p < doc->req->project_count)
        doc_project(doc, work->p, &project);
    return project.tree;
}

bool job_is_same_tree(const struct hash *a, const struct hash *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

struct sim_job job_take(struct sim_node *node, struct sim_job *job)
{
    struct sim_job taken = *job;
    *job = node->jobs[--node->job_count];
    return taken;
}

uint32_t job_took_ms(const struct sim *self, const struct sim_job *job)
{
    return (uint32_t)((self->now_us - job->began_us) / SIM_MS);
}

void job_end(struct sim *self, struct sim_node *node, const struct sim_job *job,
             struct mesh_event *event)
{
    event->kind = MESH_ENDED;
    event->ending.work = job->work;
    event->ending.took_ms = job_took_ms(self, job);
    SIM_CHART(self, "%s: p%u m%d n%u of %" PRIu64 " ends: %d, blame %d", node->label, job->work.p,
              (int)job->work.m, job->work.n, job->work.eval, event->ending.end,
              event->ending.blame);
    node_step(self, node, event);
}

/* ---- effects --------------------------------------------------------------------------------- */

void runner_prepare(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_job *job = job_add(self, node, effect, SIM_JOB_PREPARE);
    job->tree = tree_of(node, &job->work);
    job->versions = resolver_choose(self, node, &job->work);
    check_started(self, node, job);
    uint64_t usual =
        50 * SIM_MS + sim_hash3(self->options.seed, effect->work.eval, effect->work.p, 1) % SIM_S;
    const struct sim_eval *eval = load_find(self, effect->work.eval);
    job_schedule(self, node, job, SIM_WORKED,
                 (eval ? eval->install_ms * SIM_MS : 0) + usual + rand_below(&node->rand, usual));
}

void runner_give_slot(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_job *job = job_find(node, &effect->work);
    if (!job || job->kind != SIM_JOB_WAITS) {
        if (!job)
            check_violation(self, "I12", "%s gives a slot to a chore that is not there",
                            node->label);
        return;
    }
    job->kind = SIM_JOB_DISCOVER;
    job->slot = effect->slot;
    job->has_slot = true;
    check_started(self, node, job);
    job_schedule(self, node, job, SIM_WORKED,
                 self->setup_us + 20 * SIM_MS + rand_below(&node->rand, 300 * SIM_MS));
}

void runner_stop(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_job *job = job_find(node, &effect->work);
    if (!job || job->is_stopped)
        return;
    if (job->kind == SIM_JOB_MODULE)
        SOMETIMES(MODULE_STOPPED);
    session_leave_out(node, job);
    job->is_stopped = true;
    job_schedule(self, node, job, SIM_WORKED, rand_below(&node->rand, 300 * SIM_MS));
}

void runner_crash(struct sim *self, struct sim_node *node)
{
    for (size_t i = 0; i < node->job_count; i++)
        if (node->jobs[i].kind == SIM_JOB_MODULE)
            check_lost(self, node->jobs[i].work.eval, node->jobs[i].work.p, node->jobs[i].work.m);
    node->job_count = node->ready_count = 0;
}

/* ---- ends: chores ---------------------------------------------------------------------------- */

static const char *const paths[MODULES_MAX + 1] = {
    "test_a.py", "test_b.py", "test_c.py", "test_d.py", "test_e.py",
    "test_f.py", "test_g.py", "test_h.py", "test_i.py", "test_j.py"};

static void fail_setup(struct sim *self, struct sim_node *node, const struct sim_job *job,
                       struct doc_setup *out)
{
    uint64_t sum = job_hash(self, node, &job->work);
    *out = (struct doc_setup){.outcome = OUTCOME_SETUP_FAILED,
                              .blame = BLAME_PROJECT,
                              .message = "no such requirement",
                              .addr = node->address,
                              .log = hash_of(&sum, sizeof sum)};
    disk_add_blob(&node->disk, &out->log);
    check_evidence_made(self, node, &out->log);
}

static bool is_unready_worker(const struct sim *self, const struct sim_node *node)
{
    return (self->unready >> node->index & 1) && workers_is_one(self, node);
}

/* What a chore leaves: the project's modules, as this node finds them. */
static void end_with_plan(struct sim *self, struct sim_node *node, const struct sim_job *job,
                          bool has_failed)
{
    struct versions_basis basis;
    resolver_find_basis(self, node, &job->work, has_failed ? NULL : job->versions, &basis);
    if (basis.is_outdated) {
        SOMETIMES(VERSIONS_OUTDATED);
        job_end(self, node, job, &(struct mesh_event){.ending = {.end = WORK_CANCELLED}});
        return;
    }
    struct doc_module modules[MODULES_MAX + 1];
    size_t count = sim_hash3(self->options.seed, job->work.eval, job->work.p, 2) % MODULES_MAX;
    count = (count + job->tree.bytes[0]) % MODULES_MAX; /* commits differ */
    if (self->swarm.has_variants && sim_hash3(job->work.eval, job->work.p, node->id, 3) % 4 == 0)
        count++; /* finds one more than others do */
    for (size_t i = 0; i < count; i++)
        modules[i] = (struct doc_module){.path = paths[i], .bytes = 100 + i};
    struct doc_plan plan = {.p = job->work.p,
                            .tree = job->tree,
                            .ballot = job->work.ballot,
                            .python = job->python,
                            .uses = basis.uses,
                            .use_count = basis.use_count,
                            .modules = modules,
                            .module_count = has_failed ? 0 : count};
    if (!has_failed)
        make_ready(node, job);
    else
        fail_setup(self, node, job, &plan.setup);
    const struct doc *doc = disk_find(&node->disk, job->work.eval);
    struct doc_module parts[countof(modules) * DIVIDED_PARTS_MAX];
    struct slices slices[countof(parts)];
    divided_plan(node, doc, parts, slices, &plan);
    const struct doc_plan *known = doc ? doc_plan(doc, job->work.p) : NULL;
    if (known && !job_is_same_tree(&known->tree, &job->tree)) {
        SOMETIMES(TREE_CHANGED);
        known = NULL;
    }
    struct delta delta = {.id = job->work.eval, .plans = &plan, .plan_count = 1};
    delta.sets = (struct doc_sets){basis.proposed, basis.proposed_count};
    if (known && !has_failed)
        SOMETIMES(PLAN_TWICE);
    if (known && known->hash != doc_plan_hash(&plan))
        SOMETIMES(PLANS_DIFFER);
    bool is_ours = known || is_unready_worker(self, node);
    job_end(self, node, job,
            &(struct mesh_event){.ending = {.end = has_failed ? WORK_UNPREPARED : WORK_DONE,
                                            .blame = !has_failed ? BLAME_NONE
                                                     : is_ours   ? BLAME_CLUSTER
                                                                 : BLAME_PROJECT},
                                 .delta = known && !has_failed ? NULL : &delta});
}

static void end_without_python(struct sim *self, struct sim_node *node, const struct sim_job *job)
{
    const struct doc_plan plan = {.p = job->work.p,
                                  .tree = job->tree,
                                  .ballot = job->work.ballot,
                                  .python = job->python,
                                  .setup = {.outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_CLUSTER}};
    SOMETIMES(PYTHON_LACKED);
    job_end(self, node, job,
            &(struct mesh_event){
                .ending = {.end = WORK_UNPREPARED, .blame = BLAME_CLUSTER},
                .delta = &(struct delta){.id = job->work.eval, .plans = &plan, .plan_count = 1}});
}

void job_pass_on(struct sim *self, struct sim_node *node, const struct sim_job *job)
{
    SOMETIMES(PASSED_ON);
    job_end(self, node, job,
            &(struct mesh_event){.ending = {.end = WORK_CANCELLED, .is_passed_on = true}});
}

static void worked_prepare(struct sim *self, struct sim_node *node, struct sim_job *job)
{
    bool has_python;
    job->python = pythons_choose(self, node, &job->work, &has_python);
    if (!has_python) {
        struct sim_job lacking = job_take(node, job);
        end_without_python(self, node, &lacking);
        return;
    }
    enum chore_fate fate = chore_fate_of(self, node, &job->work);
    if (fate == CHORE_DOES) {
        job->kind = SIM_JOB_WAITS;
        node_step(self, node, &(struct mesh_event){.kind = MESH_WANTS_SLOT, .work = job->work});
        return;
    }
    struct sim_job taken = job_take(node, job);
    if (fate == CHORE_FAILS || is_unready_worker(self, node)) {
        SOMETIMES(PROJECT_FAILED);
        end_with_plan(self, node, &taken, true);
    } else {
        SOMETIMES(CHORE_FAILED);
        job_end(self, node, &taken,
                &(struct mesh_event){.ending = {.end = WORK_UNPREPARED, .blame = BLAME_CLUSTER}});
    }
}

void runner_event(struct sim *self, struct sim_node *node, const struct sim_event *event)
{
    struct sim_job *job = find_ticket(node, event->a);
    if (!job)
        return;
    if (job->work.m != WORK_CHORE) {
        session_event(self, node, job, event);
    } else if (job->is_stopped) {
        struct sim_job taken = job_take(node, job);
        job_end(self, node, &taken, &(struct mesh_event){.ending = {.end = WORK_CANCELLED}});
    } else if (event->b == SIM_JOB_PREPARE && job->kind == SIM_JOB_PREPARE) {
        worked_prepare(self, node, job);
    } else if (event->b == SIM_JOB_DISCOVER && job->kind == SIM_JOB_DISCOVER) {
        struct sim_job taken = job_take(node, job);
        if (taken.work.turn == WORK_FIRST && job_hash(self, node, &taken.work) % 5 == 0)
            job_pass_on(self, node, &taken);
        else
            end_with_plan(self, node, &taken, false);
    }
}
