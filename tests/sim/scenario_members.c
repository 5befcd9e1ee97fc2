/* Reads that follow each other on different nodes (I31), and the member list (I32). */
#include "tests/sim/scenario.h"

#include "node/sync/sync.h"

#define LIMIT_US (60 * SIM_S)
#define DAY_MS   INT64_C(86400000)

/* ---- reads ----------------------------------------------------------------------------------- */

/* Returns how long the node took to collect the news of its peers. */
static uint64_t refresh(struct sim *sim, unsigned at)
{
    uint64_t token = sim->next_token++, begin_us = sim->now_us;
    node_step(sim, &sim->nodes[at], &(struct mesh_event){.kind = MESH_REFRESH, .token = token});
    while (sim->nodes[at].refreshed < token && sim->now_us - begin_us < LIMIT_US && sim_step(sim))
        ;
    return sim->now_us - begin_us;
}

/* A number that grows with each visible change of the evaluation. */
static size_t measure_progress(const struct sim *sim, unsigned at, const struct sim_eval *eval)
{
    const struct doc *doc = scenario_doc(sim, at, eval);
    if (!doc || !doc->req)
        return 0;
    return doc_is_final(doc) ? SIZE_MAX : doc->res_count + (doc_plan(doc, 0) ? 2 : 1);
}

void play_refresh(struct sim *sim)
{
    const struct sim_eval *eval = scenario_begin(sim, 0);
    size_t shown = 0;
    for (unsigned turn = 0; shown < SIZE_MAX && sim->violations == 0 && turn < 100000; turn++) {
        unsigned at = turn % sim->node_count;
        for (unsigned other = 0; other < sim->node_count; other++)
            if (measure_progress(sim, other, eval) > shown)
                shown = measure_progress(sim, other, eval);
        refresh(sim, at);
        if (measure_progress(sim, at, eval) < shown)
            check_violation(sim, "I31", "n%u shows less than another node did before", at);
    }
    scenario_end(sim);
}

static void require(struct sim *sim, const char *id, bool holds, const char *claim)
{
    if (!holds)
        check_violation(sim, id, "not true: %s", claim);
}

void play_silent_peers(struct sim *sim)
{
    const uint64_t wait_us = SYNC_FLUSH_WAIT_MS * SIM_MS, every_us = SYNC_FLUSH_EVERY_MS * SIM_MS;
    scenario_wait(sim, 5 * SIM_S);
    const struct mesh *mesh = sim->nodes[0].mesh;
    for (unsigned silent = 1; silent <= 2; silent++) {
        faults_cut(sim, 0, silent, true);
        require(sim, "I31", refresh(sim, 0) < wait_us + 2 * every_us, "a read waits for a second");
        require(sim, "I31", refresh(sim, 0) < wait_us / 2, "the next read does not wait");
        require(sim, "I31", mesh_may_be_stale(mesh) == (silent == 2), "two silent peers warn");
    }
    require(sim, "I31", refresh(sim, 0) + refresh(sim, 0) >= every_us - SIM_MS,
            "flushes are paced");
    scenario_end(sim);
}

/* ---- the member list ------------------------------------------------------------------------- */

static bool is_down(struct sim *sim, void *node)
{
    (void)sim;
    return !((const struct sim_node *)node)->is_up;
}

/* `how` is MESH_DRAIN for a signal, and MESH_VERIFY for `testmesh leave`. */
static void stop(struct sim *sim, unsigned at, enum mesh_event_kind how)
{
    node_drain(sim, at, how);
    scenario_until(sim, is_down, &sim->nodes[at], LIMIT_US, "a node stops");
    sim->nodes[at].is_gone = true; /* until restart() */
    scenario_wait(sim, 10 * SIM_S);
}

static const struct mesh *restart(struct sim *sim, unsigned at)
{
    node_crash(sim, at, NODE_KILLED);
    sim->nodes[at].is_gone = false;
    node_boot(sim, at);
    scenario_wait(sim, 15 * SIM_S);
    return sim->nodes[at].mesh;
}

static void retire(struct sim *sim, unsigned at, unsigned member)
{
    node_step(sim, &sim->nodes[at],
              &(struct mesh_event){.kind = MESH_RETIRE, .peer = sim->nodes[member].id});
    scenario_wait(sim, SIM_S);
}

void play_stopped(struct sim *sim)
{
    scenario_wait(sim, 5 * SIM_S);
    stop(sim, 2, MESH_DRAIN);
    stop(sim, 1, MESH_DRAIN);
    require(sim, "I32", !mesh_may_be_stale(sim->nodes[0].mesh), "stopping peers cause no warning");
    const struct mesh *last = restart(sim, 0);
    require(sim, "I32", mesh_is_left_alone(last) && !mesh_needs_copy(last),
            "one copy, with a note");
    require(sim, "I32", mesh_may_be_stale(last), "stopped peers may have run meanwhile");
    restart(sim, 1);
    require(sim, "I32", !mesh_may_be_stale(last) && mesh_needs_copy(last), "one peer is enough");
    retire(sim, 1, 2);
    stop(sim, 1, MESH_VERIFY);
    last = restart(sim, 0);
    require(sim, "I32",
            !mesh_may_be_stale(last) && !mesh_needs_copy(last) && !mesh_is_left_alone(last),
            "the last node is a mesh of one");
    restart(sim, 1);
    restart(sim, 2);
    scenario_end(sim);
}

void play_retired(struct sim *sim)
{
    scenario_wait(sim, 5 * SIM_S);
    scenario_cut_off(sim, 2);
    scenario_cut_off(sim, 3);
    scenario_wait(sim, 30 * SIM_S);
    require(sim, "I32", mesh_may_be_stale(restart(sim, 1)), "a restart forgets no dead member");
    node_crash(sim, 1, NODE_KILLED);
    retire(sim, 0, 2);
    require(sim, "I32", !mesh_may_be_stale(restart(sim, 1)), "a node learns of a retirement later");
    faults_heal(sim);
    scenario_cut_off(sim, 3);
    scenario_wait(sim, LIMIT_US);
    scenario_cut_off(sim, 2);
    scenario_wait(sim, 30 * SIM_S);
    require(sim, "I32", mesh_may_be_stale(sim->nodes[1].mesh), "a retired node has returned");
    node_crash(sim, 1, NODE_KILLED);
    sim->nodes[1].clock.wall_ms += DAY_MS;
    require(sim, "I32", !mesh_may_be_stale(restart(sim, 1)), "the warning ends after a day");
    scenario_end(sim);
}
