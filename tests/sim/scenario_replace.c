/* Simulator scenarios in which nodes leave or die, and are replaced by new ones with empty disks.
 * No accepted evaluation may lose its result or its files (rule I28). n0, n1, ... name the
 * nodes. */
#include "tests/sim/scenario.h"

#include "proto/base/mem.h"

#include <inttypes.h>

#define LIMIT_US (180 * SIM_S)

static bool is_answered(struct sim *sim, void *eval)
{
    (void)sim;
    return ((const struct sim_eval *)eval)->is_acked;
}

static bool is_down(struct sim *sim, void *node)
{
    (void)sim;
    return !((const struct sim_node *)node)->is_up;
}

static bool has_joined(struct sim *sim, void *arg)
{
    const struct sim_node *node = arg;
    struct swim_view view;
    for (unsigned n = 0; n < sim->node_count; n++) {
        const struct sim_node *other = &sim->nodes[n];
        if (!node->is_up ||
            (other->is_up && (!swim_member(mesh_members(other->mesh), node->id, &view) ||
                              !swim_member(mesh_members(node->mesh), other->id, &view))))
            return false;
    }
    return true;
}

static bool all_are_final(struct sim *sim, void *arg)
{
    (void)arg;
    for (unsigned n = 0; n < sim->node_count; n++)
        for (size_t e = 0; sim->nodes[n].is_up && e < sim->eval_count; e++) {
            const struct doc *doc = scenario_doc(sim, n, &sim->evals[e]);
            if (sim->evals[e].is_acked && (!doc || !doc_is_final(doc)))
                return false;
        }
    return true;
}

/* An operator waits for this condition before killing the next node. */
static bool is_repaired(struct sim *sim, void *arg)
{
    (void)arg;
    for (unsigned n = 0; n < sim->node_count; n++)
        if (sim->nodes[n].is_up && mesh_unconfirmed(sim->nodes[n].mesh) > 0)
            return false;
    return true;
}

struct search {
    struct sim *sim;
    uint64_t eval;
};

static void find_file(void *arg, const struct hash *blob)
{
    const struct search *search = arg;
    struct sim *sim = search->sim;
    for (unsigned n = 0; n < sim->node_count; n++)
        if (sim->nodes[n].is_up && disk_has_blob(&sim->nodes[n].disk, blob))
            return;
    check_violation(sim, "I28", "a file of %" PRIu64 " is on no node", search->eval);
}

/* I28: every accepted evaluation has its result, its sources and its details. */
static void check_nothing_lost(struct sim *sim, unsigned at, bool may_be_degraded)
{
    if (!scenario_until(sim, all_are_final, NULL, LIMIT_US, "all evaluations are final"))
        return;
    for (size_t e = 0; e < sim->eval_count; e++) {
        const struct doc *doc = scenario_doc(sim, at, &sim->evals[e]);
        if (!sim->evals[e].is_acked)
            continue;
        if (!doc->seal || (doc_is_provisional(doc) && !may_be_degraded)) {
            check_violation(sim, "I28", "%" PRIu64 " is lost or degraded", doc->id);
            continue;
        }
        delta_each_blob(&(struct delta){.req = doc->req,
                                        .sources = doc->seal->sources,
                                        .source_count = doc->seal->source_count,
                                        .res = doc->seal->vec,
                                        .res_count = doc->seal->vec_count},
                        find_file, &(struct search){.sim = sim, .eval = doc->id});
    }
}

static bool submit_evaluation(struct sim *sim, unsigned at)
{
    unsigned projects = (unsigned)sim_draw(&sim->user_rand, 1, 4);
    struct sim_eval *eval = sim->swarm.has_git && sim_chance(&sim->user_rand, 500000)
                                ? load_make_git(sim, projects)
                                : load_make(sim, projects);
    load_submit(sim, eval, at);
    return scenario_until(sim, is_answered, eval, LIMIT_US, "it is accepted");
}

static bool replace_node(struct sim *sim, unsigned n)
{
    node_lose_disk(sim, n);
    node_boot(sim, n);
    return scenario_until(sim, has_joined, &sim->nodes[n], LIMIT_US, "the new node has joined");
}

static bool stop_node(struct sim *sim, unsigned n)
{
    node_leave(sim, n);
    return scenario_until(sim, is_down, &sim->nodes[n], LIMIT_US, "the node has left");
}

static unsigned draw_node(struct sim *sim)
{
    return (unsigned)rand_below(&sim->user_rand, sim->node_count);
}

/* Each node in turn leaves in order and is replaced, without a pause and while evaluations run. */
void play_rolling(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (!submit_evaluation(sim, draw_node(sim)))
        return;
    check_nothing_lost(sim, 0, false);
    for (unsigned n = 0; n < sim->node_count; n++) {
        if (!submit_evaluation(sim, draw_node(sim)))
            return;
        scenario_wait(sim, sim_draw(&sim->user_rand, 0, 300 * SIM_MS));
        if (!stop_node(sim, n) || !replace_node(sim, n))
            return;
    }
    check_nothing_lost(sim, 0, false);
    scenario_end(sim);
}

/* Each node in turn is killed and replaced, with time to restore the copies in between. */
void play_repair(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (!submit_evaluation(sim, draw_node(sim)))
        return;
    check_nothing_lost(sim, 0, false);
    for (unsigned n = 0; n < sim->node_count; n++) {
        if (!submit_evaluation(sim, draw_node(sim)))
            return;
        scenario_wait(sim, sim_draw(&sim->user_rand, 0, 3 * SIM_S));
        node_crash(sim, n, NODE_KILLED);
        if (!replace_node(sim, n))
            return;
        scenario_wait(sim, 15 * SIM_S); /* the death is noticed */
        if (!scenario_until(sim, is_repaired, NULL, LIMIT_US, "the copies are restored"))
            return;
    }
    check_nothing_lost(sim, 0, true);
    scenario_end(sim);
}

/* n0 and n1 leave for good, at once or one after the other. n2 must have everything. */
static void leave_two(struct sim *sim)
{
    node_leave(sim, 0);
    scenario_wait(sim, sim_draw(&sim->user_rand, 0, 1) * 300 * SIM_MS);
    node_leave(sim, 1);
    for (unsigned n = 0; n < 2; n++)
        sim->nodes[n].is_gone = true; /* so that it does not start again */
    sim->gone = 2;
    if (stop_node(sim, 0) && stop_node(sim, 1))
        check_nothing_lost(sim, 2, false);
}

/* Two of three replicas leave while the evaluation runs. */
void play_two_leave(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (submit_evaluation(sim, draw_node(sim)))
        leave_two(sim);
}

/* The nodes that have the files leave as soon as a new one has joined. */
void play_heir(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (!submit_evaluation(sim, 0))
        return;
    check_nothing_lost(sim, 0, false);
    node_crash(sim, 2, NODE_KILLED);
    if (replace_node(sim, 2))
        leave_two(sim);
}

/* A new node has the address of a replica whose death is not known yet, and becomes a replica too.
 * It gets the messages for both. */
void play_same_address(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (!submit_evaluation(sim, 0))
        return;
    node_crash(sim, 1, NODE_KILLED);
    if (!replace_node(sim, 1) || !stop_node(sim, 2) || !replace_node(sim, 2))
        return;
    check_nothing_lost(sim, 0, true);
    scenario_end(sim);
}

static bool is_cut_from_first(struct sim *sim, void *node)
{
    return mesh_is_cut(sim->nodes[0].mesh, ((const struct sim_node *)node)->id);
}

static bool is_reached_by_first(struct sim *sim, void *node)
{
    return !is_cut_from_first(sim, node);
}

static bool cut_from_first(struct sim *sim, struct sim_node *node)
{
    faults_cut(sim, 0, node->index, true);
    return scenario_until(sim, is_cut_from_first, node, LIMIT_US, "n0 names the broken link");
}

/* n0 leaves and cannot reach n3, the only spare node: it must not wait for it. Before that, the
 * link to a worker breaks and heals. */
void play_broken_link(struct sim *sim)
{
    struct sim_node *last = &sim->nodes[sim->all_count - 1];
    scenario_wait(sim, 3 * SIM_S);
    if (!cut_from_first(sim, last))
        return;
    faults_heal(sim);
    if (!scenario_until(sim, is_reached_by_first, last, LIMIT_US, "the link is whole") ||
        !cut_from_first(sim, &sim->nodes[3]) || !submit_evaluation(sim, 0))
        return;
    node_leave(sim, 0);
    if (!scenario_until(sim, is_down, &sim->nodes[0], 19 * SIM_S, "n0 has left in time"))
        return;
    faults_heal(sim);
    check_nothing_lost(sim, 1, false);
    scenario_end(sim);
}

/* An evaluation has expired on all nodes but one when a new node joins. */
void play_expired(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    if (!submit_evaluation(sim, 0))
        return;
    check_nothing_lost(sim, 0, false);
    scenario_wait(sim, 10 * SIM_S);
    struct sim_eval *eval = &sim->evals[sim->eval_count - 1];
    for (unsigned n = 1; n < sim->node_count; n++) {
        eval->let_go |= 1u << n;
        disk_let_go(sim, &sim->nodes[n], disk_find(&sim->nodes[n].disk, eval->id));
    }
    node_crash(sim, 1, NODE_KILLED);
    if (!replace_node(sim, 1) ||
        !scenario_until(sim, all_are_final, NULL, LIMIT_US, "it has synced"))
        return;
    if (doc_is_gone(scenario_doc(sim, 1, eval)))
        check_violation(sim, "I24", "n1 has dropped %" PRIu64 ", which n0 still has", eval->id);
    scenario_end(sim);
}
