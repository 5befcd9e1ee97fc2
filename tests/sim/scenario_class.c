/* Simulator scenarios in which one node has trouble while work is handed in. No receipt may be lost
 * (rule I29), and no fault of that node may cost a mark (I30). n0, n1, ... name the nodes. */
#include "tests/sim/scenario.h"

#include "node/mesh/minority.h"

#include <inttypes.h>

#define LIMIT_US (120 * SIM_S)

static bool is_answered(struct sim *sim, void *eval)
{
    (void)sim;
    return ((const struct sim_eval *)eval)->accepted != NULL;
}

static void pause_node(struct sim *sim, unsigned node, uint64_t us)
{
    SIM_CHART(sim, "n%u stands still", node);
    sim->nodes[node].paused_until_us = sim->now_us + us;
}

/* ---- receipts -------------------------------------------------------------------------------- */

/* Returns the first node that has stored an evaluation; `node_count` if there is none. */
static unsigned find_home(const struct sim *sim)
{
    unsigned node = 0;
    while (node < sim->node_count && sim->nodes[node].disk.doc_count == 0)
        node++;
    return node;
}

static bool is_stored(struct sim *sim, void *arg)
{
    (void)arg;
    return find_home(sim) < sim->node_count;
}

/* Submits a request with a key at n0, and returns when its home has stored it. */
static struct sim_eval *hand_in(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = load_make(sim, 4);
    load_give_key(eval);
    sim->swarm.has_dates = true;
    load_submit(sim, eval, 0);
    return scenario_until(sim, is_stored, NULL, LIMIT_US, "the home stores it") ? eval : NULL;
}

static bool is_copied(struct sim *sim, void *home)
{
    return sim->nodes[(*(unsigned *)home + 1) % sim->node_count].disk.doc_count > 0;
}

static bool drops_results(void *arg, struct sim *sim, unsigned from, unsigned to,
                          const struct wire_msg *msg)
{
    (void)arg;
    (void)sim;
    (void)from;
    (void)to;
    return msg->kind == WIRE_RESULT;
}

/* The home freezes for 13 s before it has the replicas' responses, and then refuses its copy. By
 * then the request has been repeated, and has got a receipt; its tests still run. */
void play_frozen_home(struct sim *sim)
{
    struct sim_eval *eval = hand_in(sim);
    if (!eval)
        return;
    static const struct sim_filter filter = {.drops = drops_results};
    unsigned home = find_home(sim);
    if (!scenario_until(sim, is_copied, &home, LIMIT_US, "a replica stores it"))
        return;
    sim->filter = &filter;
    pause_node(sim, home, 13 * SIM_S);
    scenario_wait(sim, SIM_S);
    if (home == 0)
        load_submit(sim, eval, 1);
    scenario_wait(sim, 20 * SIM_S);
    scenario_end(sim);
}

/* The home is cut off with the only copy, and a proxy repeats the request at another node. */
void play_cut_home(struct sim *sim)
{
    struct sim_eval *eval = hand_in(sim);
    if (!eval)
        return;
    unsigned home = find_home(sim);
    scenario_cut_off(sim, home);
    scenario_wait(sim, 10 * SIM_S);
    load_submit(sim, eval, (home + 1) % sim->node_count);
    if (!scenario_until(sim, is_answered, eval, LIMIT_US, "the retry is accepted"))
        return;
    scenario_wait(sim, 15 * SIM_S);
    scenario_end(sim);
}

/* ---- faults of the mesh ---------------------------------------------------------------------- */

static bool is_fault(const struct doc_plan *plan)
{
    return plan && plan->setup.outcome != OUTCOME_NONE && plan->setup.blame == BLAME_CLUSTER;
}

/* I30: the node has stored no fault of the mesh for the first project. */
static void check_no_fault(struct sim *sim, unsigned node, const struct sim_eval *eval)
{
    const struct doc *doc = scenario_doc(sim, node, eval);
    bool has_fault = doc->plan_room > 0 && is_fault(doc->plans[0]);
    for (size_t i = 0; doc->seal && i < doc->seal->vec_count; i++)
        has_fault |= !doc->seal->vec[i].real && doc->seal->vec[i].blame == BLAME_CLUSTER;
    if (has_fault)
        check_violation(sim, "I30", "n%u counts a fault of the mesh in %" PRIu64, node, eval->id);
}

static bool is_final_at_n2(struct sim *sim, void *eval)
{
    return doc_is_final(scenario_doc(sim, 2, eval));
}

/* n2 cannot prepare anything, and takes over while it is cut off. The others are slow, so they have
 * no result when it is back. Returns NULL unless n2 holds its faults back. */
static struct sim_eval *fail_in_minority(struct sim *sim, uint64_t slow_us)
{
    sim->unready = 1u << 2;
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, is_answered, eval, LIMIT_US, "it is accepted"))
        return NULL;
    scenario_cut_off(sim, 2);
    pause_node(sim, 0, slow_us);
    pause_node(sim, 1, slow_us);
    scenario_wait(sim, LIMIT_US);
    check_no_fault(sim, 2, eval);
    if (mesh_preparation_step(sim->nodes[2].mesh, eval->id) != WORK_AWAITING_MAJORITY)
        check_violation(sim, "I30", "n2 does not say that it waits for a majority");
    if (!mesh_may_be_stale(sim->nodes[2].mesh))
        check_violation(sim, "I30", "n2 does not warn that its data may be stale");
    return sim->violations == 0 ? eval : NULL;
}

void play_no_index(struct sim *sim)
{
    struct sim_eval *eval = fail_in_minority(sim, LIMIT_US + SIM_S);
    if (!eval)
        return;
    scenario_wait(sim, 2 * SIM_S);
    scenario_end(sim);
    for (unsigned node = 0; node < sim->node_count; node++)
        check_no_fault(sim, node, eval);
}

/* The others stay away, so n2 must end the evaluation after all. */
void play_no_index_for_long(struct sim *sim)
{
    const uint64_t hold_us = OWN_PATIENCE_MS * SIM_MS;
    struct sim_eval *eval = fail_in_minority(sim, hold_us + 2 * LIMIT_US);
    if (!eval || !scenario_until(sim, is_final_at_n2, eval, hold_us, "n2 ends it alone"))
        return;
    scenario_wait(sim, 2 * LIMIT_US);
    scenario_end(sim);
}

static bool has_plan_at_n0(struct sim *sim, void *eval)
{
    const struct doc *doc = scenario_doc(sim, 0, eval);
    return doc && doc_plan(doc, 0);
}

static bool has_fault_at_n1(struct sim *sim, void *eval)
{
    const struct doc *doc = scenario_doc(sim, 1, eval);
    return doc && is_fault(doc_plan(doc, 0));
}

/* Only n0 can prepare the project, and it is cut off with its plan. The others take over and give
 * the project up, under a higher ballot. Then n0's plan arrives. */
void play_failed_plan(struct sim *sim)
{
    sim->unready = ~1u;
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, has_plan_at_n0, eval, LIMIT_US, "n0 has a plan"))
        return;
    scenario_cut_off(sim, 0);
    if (!scenario_until(sim, has_fault_at_n1, eval, LIMIT_US, "the others give it up"))
        return;
    const struct doc_plan *plan = doc_plan(scenario_doc(sim, 0, eval), 0);
    scenario_bring(sim, 1, 0, &(struct delta){.id = eval->id, .plans = plan, .plan_count = 1});
    scenario_wait(sim, 2 * SIM_S);
    if (is_fault(scenario_doc(sim, 1, eval)->plans[0]))
        check_violation(sim, "I30", "n1 prefers a fault of the mesh to a plan that worked");
    scenario_end(sim);
}
