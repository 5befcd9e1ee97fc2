/* Simulator scenarios for the choice of the nodes that prepare a project. n0, n1, ... name the
 * nodes. A wrong choice is reported as L4, the rule against idle slots. */
#include "node/doc/arena.h"
#include "tests/sim/scenario.h"

#include <stdio.h>

#define NAME_BYTES 16

static void set_up_nodes(struct sim *sim, unsigned slots, struct lineage_memory memory)
{
    for (unsigned n = 0; n < sim->node_count; n++) {
        sim->nodes[n].slots = sim->nodes[n].chores = slots;
        sim->nodes[n].memory = memory;
    }
    scenario_wait(sim, 3 * SIM_S);
}

/* Submits a project with a name of its own, which any node can prepare. */
static const struct sim_eval *submit_project(struct sim *sim, unsigned at)
{
    struct sim_eval *eval = load_make(sim, 1);
    struct doc_project *project = arena_take(eval->arena, sizeof *project);
    char *name = arena_take(eval->arena, NAME_BYTES);
    snprintf(name, NAME_BYTES, "p%zu", sim->eval_count);
    *project = (struct doc_project){.name = name,
                                    .source = "projects.zip",
                                    .files = 3,
                                    .test_files = sim->test_files,
                                    .bundle = hash_of(&eval->id, sizeof eval->id)};
    eval->req.projects = project;
    eval->req.pythons.count = 0;
    load_submit(sim, eval, at);
    return eval;
}

/* Waits, and returns a bit for each node that prepares the project meanwhile. */
static unsigned watch_preparations(struct sim *sim, const struct sim_eval *eval, uint64_t us)
{
    unsigned nodes = 0;
    for (uint64_t until_us = sim->now_us + us; sim->now_us < until_us && sim_step(sim);)
        for (unsigned n = 0; n < sim->node_count; n++)
            for (size_t i = 0; i < sim->nodes[n].job_count; i++) {
                const struct work *work = &sim->nodes[n].jobs[i].work;
                nodes |= (unsigned)(work->eval == eval->id && work->m == WORK_CHORE) << n;
            }
    return nodes;
}

static void expect_preparations(struct sim *sim, unsigned at, uint64_t us, int wanted)
{
    int count = __builtin_popcount(watch_preparations(sim, submit_project(sim, at), us));
    if (count != wanted)
        check_violation(sim, "L4", "%d nodes prepare the project, not %d", count, wanted);
}

/* Three of the four slots of n0 have long been busy. New projects must begin elsewhere. */
void play_least_loaded(struct sim *sim)
{
    set_up_nodes(sim, 4, (struct lineage_memory){0});
    sim->unready = ~1u;
    sim->setup_us = 200 * SIM_S;
    for (unsigned i = 0; i < 3; i++)
        (void)submit_project(sim, 0);
    scenario_wait(sim, 20 * SIM_S);
    sim->unready = 0;
    sim->setup_us = 2 * SIM_S;
    for (unsigned i = 0; i < 9; i++) {
        if (watch_preparations(sim, submit_project(sim, i % sim->node_count), 2 * SIM_S) & 1)
            check_violation(sim, "L4", "n0 gets a new project while others are idle");
        scenario_wait(sim, 16 * SIM_S);
    }
    scenario_wait(sim, 30 * SIM_S);
    scenario_end(sim);
}

/* A suite is worth ten slots. Three nodes with four each prepare it at once, whichever leads. */
void play_long_suite(struct sim *sim)
{
    set_up_nodes(sim, 4, (struct lineage_memory){.is_known = true, .slots = 10});
    sim->setup_us = 8 * SIM_S;
    for (unsigned n = 0; n < sim->node_count; n++) {
        expect_preparations(sim, n, sim->setup_us, 3);
        scenario_wait(sim, 30 * SIM_S);
    }
    scenario_end(sim);
}

/* The node that is to find the plan dies, and only its helpers remain (L2). */
void play_only_helpers(struct sim *sim)
{
    set_up_nodes(sim, 1, (struct lineage_memory){.is_known = true, .slots = 10});
    sim->setup_us = 4 * SIM_S;
    expect_preparations(sim, 0, sim->setup_us, (int)sim->node_count);
    for (unsigned n = 0; n < sim->node_count; n++)
        if (sim->nodes[n].job_count > 0 && sim->nodes[n].jobs[0].work.turn != WORK_HELPER)
            node_crash(sim, n, NODE_KILLED);
    scenario_wait(sim, 30 * SIM_S);
    scenario_end(sim);
}

/* A slow preparation fills the only slot of its node. No other node must repeat it. */
void play_slow_preparation(struct sim *sim)
{
    set_up_nodes(sim, 1, (struct lineage_memory){0});
    sim->setup_us = 20 * SIM_S;
    expect_preparations(sim, 0, sim->setup_us, 1);
    sim->setup_us = 0;
    scenario_end(sim);
}

/* Unknown projects on nodes with one slot. Only a slow one gets volunteers, no more than its test
 * files can use, and they make way for the next project. */
void play_first_upload(struct sim *sim)
{
    set_up_nodes(sim, 1, (struct lineage_memory){0});
    sim->test_files = 3;
    sim->setup_us = SIM_S;
    expect_preparations(sim, 0, sim->setup_us, 1);
    scenario_wait(sim, 60 * SIM_S);
    sim->setup_us = 20 * SIM_S;
    expect_preparations(sim, 0, sim->setup_us, 3);
    scenario_wait(sim, 60 * SIM_S);
    sim->test_files = 20;
    expect_preparations(sim, 0, 8 * SIM_S, (int)sim->node_count);
    sim->test_files = 1;
    expect_preparations(sim, 1, 3 * SIM_S, 1);
    sim->setup_us = 0;
    scenario_end(sim);
}
