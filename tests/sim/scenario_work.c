/* Simulator scenarios for scheduling, in which messages and plans (the lists of a project's
 * modules) are late, repeated or lost. n0, n1, ... name the nodes, and a code such as I4 names the
 * rule that the simulator would report. A "search" is a stress test, which ends at its first
 * failing batch. */
#include "tests/sim/jobs.h"
#include "tests/sim/scenario.h"

#include "proto/base/mem.h"

/* The only node with slots is a worker that can prepare nothing. The log of its last failure
 * becomes part of the result (I20). */
void play_failing_worker(struct sim *sim)
{
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].slots = 0;
    sim->unready = 1u << sim->node_count;
    (void)scenario_begin(sim, 0);
    scenario_end(sim);
}

/* ---- lost messages --------------------------------------------------------------------------- */

static bool drops_confirmations(void *arg, struct sim *sim, unsigned from, unsigned to,
                                const struct wire_msg *msg)
{
    (void)arg, (void)sim, (void)from, (void)to;
    return msg->kind == WIRE_RESULT_OK;
}

/* Modules lose their runner, and each loss is reported again during the next attempt. One loss must
 * not count as two (I4). */
void play_losses(struct sim *sim)
{
    struct sim_filter filter = {drops_confirmations, NULL};
    sim->filter = &filter;
    sim->swarm.has_losses = true;
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].slots = n == 1 ? 8 : 1;
    scenario_wait(sim, 3 * SIM_S);
    for (unsigned i = 0; i < 12; i++)
        load_submit(sim, load_make(sim, 4), 0);
    scenario_wait(sim, 30 * SIM_S);
    scenario_end(sim);
}

/* Lets a result pass only if it ends a search, or if the receiver knows that it is needless. */
static bool drops_needed_results(void *arg, struct sim *sim, unsigned from, unsigned to,
                                 const struct wire_msg *msg)
{
    (void)arg, (void)from;
    if (msg->kind != WIRE_RESULT || msg->result.ending.work.m == WORK_CHORE)
        return false;
    const struct work *work = &msg->result.ending.work;
    const struct doc *doc = disk_find(&sim->nodes[to].disk, work->eval);
    return !session_must_fail(sim, work) && !(doc && doc_result(doc, work->p, work->m));
}

/* The leader runs searches alone, and records that the batches behind a failure are needless. Their
 * results come nevertheless, and their details must be on two nodes before they are shown (I20). */
void play_needless(struct sim *sim)
{
    struct sim_filter filter = {drops_needed_results, NULL};
    sim->filter = &filter;
    sim->unready = ~1u;
    sim->nodes[0].slots = 8;
    for (unsigned i = 0; i < 12; i++) {
        scenario_wait(sim, 3 * SIM_S);
        load_submit(sim, load_make_search(sim), 0);
    }
    sim->unready = 0;
    scenario_end(sim);
}

/* ---- late plans ------------------------------------------------------------------------------ */

/* Gives all nodes a plan of the first project that beats any other. */
static void bring_plan(struct sim *sim, const struct sim_eval *eval)
{
    static const struct doc_module modules[] = {
        {"test_x.py", 1}, {"test_y.py", 1}, {"test_z.py", 1}};
    struct doc_plan plan = {.ballot = {.epoch = 9, .owner = sim->nodes[1].id},
                            .modules = modules,
                            .module_count = sizeof modules / sizeof modules[0]};
    plan.hash = doc_plan_hash(&plan);
    for (unsigned n = 0; n < sim->node_count; n++)
        scenario_bring(sim, n, n == 1 ? 2 : 1,
                       &(struct delta){.id = eval->id, .plans = &plan, .plan_count = 1});
}

static bool has_first_result(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 0, arg);
    return doc && (doc_result(doc, 0, 0) || doc_result(doc, 0, 1) || doc_result(doc, 0, 2));
}

/* Another plan wins when some modules have ended and others run. All must run again (L2). */
void play_plans(struct sim *sim)
{
    for (unsigned i = 0; i < 4; i++) {
        struct sim_eval *eval = scenario_begin(sim, 0);
        if (!scenario_until(sim, has_first_result, eval, 60 * SIM_S, "a module ends"))
            return;
        bring_plan(sim, eval);
    }
    scenario_end(sim);
}

static bool has_failed_so_often(struct sim *sim, void *arg)
{
    (void)sim;
    return some_get(SOME_CHORE_FAILED) >= *(const uint64_t *)arg;
}

/* The preparation fails on the last node while a plan is on its way to the leader's slow disk. Its
 * modules must not wait for ever (L4). */
void play_late_plan(struct sim *sim)
{
    uint64_t failures = some_get(SOME_CHORE_FAILED) + sim->node_count - 1;
    uint64_t usual_us = sim->swarm.sync_us;
    sim->unready = ~0u;
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, has_failed_so_often, &failures, 60 * SIM_S, "all but one have failed"))
        return;
    sim->swarm.sync_us = 8 * SIM_S;
    bring_plan(sim, eval);
    sim->swarm.sync_us = usual_us;
    scenario_wait(sim, 20 * SIM_S);
    sim->unready = 0;
    scenario_end(sim);
}

/* ---- bonds ----------------------------------------------------------------------------------- */

/* Returns the node that runs the first two modules, or `node_count` if none runs both. */
static unsigned find_bond(struct sim *sim, const struct sim_eval *eval)
{
    const struct sim_job *first = NULL;
    unsigned first_node = 0, found = sim->node_count;
    for (unsigned n = 0; n < sim->node_count; n++)
        for (size_t i = 0; i < sim->nodes[n].job_count; i++) {
            const struct sim_job *job = &sim->nodes[n].jobs[i];
            if (job->work.eval != eval->id || job->work.m > 1 || !job->has_slot)
                continue;
            if (first && (first_node != n || first->slot != job->slot))
                check_violation(sim, "I12", "two slots run the modules of one bond");
            found = first ? n : found;
            first = job;
            first_node = n;
        }
    return found;
}

static bool runs_bond(struct sim *sim, void *arg) { return find_bond(sim, arg) < sim->node_count; }

static bool has_plan(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 0, arg);
    return doc && doc_plan(doc, 0);
}

/* Two long modules have a bond, beside many idle slots. They share a slot, and do so again after
 * their node was killed (I12). */
void play_bond(struct sim *sim)
{
    static const char *const together[] = {"1:test_a.py", "1:test_b.py"};
    struct sim_eval *eval;
    scenario_wait(sim, 3 * SIM_S);
    do { /* The seed chooses the number of modules. */
        eval = load_make(sim, 1);
        eval->req.options.together = (struct doc_words){together, countof(together)};
        eval->hang_ms = 5000;
        load_submit(sim, eval, 0);
        if (!eval->req.projects[0].failure &&
            !scenario_until(sim, has_plan, eval, 60 * SIM_S, "the plan is known"))
            return;
    } while (!has_plan(sim, eval) || doc_plan(scenario_doc(sim, 0, eval), 0)->module_count < 2);
    if (!scenario_until(sim, runs_bond, eval, 60 * SIM_S, "the bond runs"))
        return;
    scenario_lose_node(sim, find_bond(sim, eval));
    if (scenario_until(sim, runs_bond, eval, 60 * SIM_S, "the bond runs again"))
        scenario_end(sim);
}

/* ---- losses before and after a division ------------------------------------------------------ */

struct suite_watch {
    struct sim_eval *eval;
    unsigned slots;            /* that have its modules */
    unsigned node;             /* of the last such slot */
    bool is_whole;             /* a module was handed out before the division */
    const struct work *repeat; /* an attempt that follows a loss; or NULL */
};

static bool has_slot(struct sim *sim, void *arg)
{
    struct suite_watch *watch = arg;
    *watch = (struct suite_watch){.eval = watch->eval};
    for (unsigned n = 0; n < sim->node_count; n++) {
        uint64_t slots = 0;
        for (size_t i = 0; i < sim->nodes[n].job_count; i++) {
            const struct sim_job *job = &sim->nodes[n].jobs[i];
            if (job->work.eval != watch->eval->id || job->work.m == WORK_CHORE || !job->has_slot)
                continue;
            slots |= UINT64_C(1) << job->slot;
            watch->node = n;
            watch->is_whole |= job->work.divide_ms > 0;
            watch->repeat = job->work.follows_loss ? &job->work : watch->repeat;
        }
        watch->slots += (unsigned)__builtin_popcountll(slots);
    }
    return watch->slots > 0;
}

/* Submits suites at n0 until the seed gives one at least four modules. */
static struct suite_watch begin_suite(struct sim *sim, uint32_t each_ms)
{
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].slots = 2;
    for (;;) {
        scenario_wait(sim, 20 * SIM_S);
        struct sim_eval *eval = load_make(sim, 1);
        eval->hang_ms = each_ms;
        load_submit(sim, eval, 0);
        if (eval->req.projects[0].failure)
            continue;
        if (!scenario_until(sim, has_plan, eval, 60 * SIM_S, "the plan is known"))
            return (struct suite_watch){0};
        if (doc_plan(scenario_doc(sim, 0, eval), 0)->module_count >= 4)
            return (struct suite_watch){.eval = eval};
    }
}

static bool has_result_in_one_slot(struct sim *sim, void *arg)
{
    struct suite_watch *watch = arg;
    if (has_slot(sim, watch) && watch->slots > 1)
        check_violation(sim, "I34", "two slots run a short suite");
    return watch->slots > 0 && has_first_result(sim, watch->eval);
}

static bool runs_again(struct sim *sim, void *arg)
{
    return has_slot(sim, arg) && ((struct suite_watch *)arg)->repeat;
}

/* A short suite loses its node after its first result, and with every second seed that is its
 * leader. The rest begins again as one session, beside many idle slots (I34). */
void play_short_loss(struct sim *sim)
{
    sim->unready = ~(1u << sim->options.seed % 2);
    struct suite_watch watch = begin_suite(sim, 200);
    sim->unready = 0;
    if (!watch.eval ||
        !scenario_until(sim, has_result_in_one_slot, &watch, 60 * SIM_S, "a module ends"))
        return;
    scenario_lose_node(sim, watch.node);
    if (!scenario_until(sim, has_slot, &watch, 120 * SIM_S, "the suite begins again"))
        return;
    if (watch.slots > 1 || !watch.is_whole)
        check_violation(sim, "I34", "a loss divides a short suite");
    scenario_end(sim);
}

static bool has_two_slots(struct sim *sim, void *arg)
{
    return has_slot(sim, arg) && ((struct suite_watch *)arg)->slots > 1;
}

/* A long suite is divided, and stays so when it has lost a node (I34). */
void play_long_loss(struct sim *sim)
{
    sim->unready = 1;
    struct suite_watch watch = begin_suite(sim, 7000);
    if (!watch.eval ||
        !scenario_until(sim, has_two_slots, &watch, 6 * SIM_S, "the suite is divided"))
        return;
    scenario_lose_node(sim, watch.node);
    sim->unready = 0;
    if (!scenario_until(sim, runs_again, &watch, 120 * SIM_S, "the suite goes on"))
        return;
    if (watch.repeat->divide_ms > 0)
        check_violation(sim, "I34", "a divided suite begins again");
    scenario_end(sim);
}

/* ---- asking in vain -------------------------------------------------------------------------- */

static bool counts_refusals(void *arg, struct sim *sim, unsigned from, unsigned to,
                            const struct wire_msg *msg)
{
    (void)sim, (void)from;
    *(unsigned *)arg += to == 1 && msg->kind == WIRE_NOWORK;
    return false;
}

/* n0 keeps offering work that n1 cannot prepare. Each claim reserves n1's slots for a while, so it
 * must claim seldom, or they are never free for other evaluations (L4). */
void play_vain(struct sim *sim)
{
    enum { EVALS = 30, SECONDS = 10 };
    unsigned refusals = 0;
    struct sim_filter filter = {counts_refusals, &refusals};
    sim->unready = 1u << 1;
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].slots = 1;
    scenario_wait(sim, 3 * SIM_S);
    for (unsigned i = 0; i < EVALS; i++)
        load_submit(sim, load_make(sim, 1), 0);
    scenario_wait(sim, 25 * SIM_S);
    sim->filter = &filter;
    scenario_wait(sim, SECONDS * SIM_S);
    if (refusals > EVALS * SECONDS)
        check_violation(sim, "L4", "n1 asks in vain %u times in %d s", refusals, SECONDS);
    sim->unready = 0;
    scenario_end(sim);
}
