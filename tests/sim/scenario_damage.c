/* Simulator scenarios that begin when all copies of an evaluation's files are confirmed. In most,
 * two of three nodes then lose their copy, and the mesh must restore it (rule L7). */
#include "node/mesh/copies.h"
#include "tests/sim/damage.h"
#include "tests/sim/scenario.h"

static bool is_confirmed(struct sim *sim, void *eval)
{
    for (unsigned n = 0; n < sim->node_count; n++) {
        const struct doc *doc = scenario_doc(sim, n, eval);
        if (!doc || !doc_is_final(doc) || mesh_unconfirmed(sim->nodes[n].mesh) > 0)
            return false;
    }
    return true;
}

/* Runs an evaluation until it is final and fully copied. Returns NULL if that times out. */
static struct sim_eval *run_until_confirmed(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    return scenario_until(sim, is_confirmed, eval, 180 * SIM_S, "all is confirmed") ? eval : NULL;
}

static void lose_sources(struct sim *sim, bool is_noticed)
{
    const struct sim_eval *eval = run_until_confirmed(sim);
    for (unsigned n = 1; eval && n < sim->node_count; n++)
        damage_blob(sim, &sim->nodes[n], eval->id, &eval->req.projects[0].bundle, is_noticed);
}

void play_lost_result(struct sim *sim)
{
    const struct sim_eval *eval = run_until_confirmed(sim);
    for (unsigned n = 1; eval && n < sim->node_count; n++)
        damage_records(sim, &sim->nodes[n], eval->id);
    scenario_end(sim);
}

/* The request is repeated while the only node with its result is down (I6). */
void play_lost_and_repeated(struct sim *sim)
{
    struct sim_eval *eval = run_until_confirmed(sim);
    if (!eval)
        return;
    for (unsigned n = 0; n < sim->node_count; n++)
        node_crash(sim, n, NODE_KILLED);
    for (unsigned n = 0; n + 1 < sim->node_count; n++) {
        damage_records(sim, &sim->nodes[n], eval->id);
        node_boot(sim, n);
    }
    scenario_wait(sim, 5 * SIM_S);
    load_submit(sim, eval, 0);
    scenario_wait(sim, 2 * SIM_S);
    scenario_end(sim);
}

void play_quarantined(struct sim *sim)
{
    lose_sources(sim, true);
    scenario_end(sim);
}

/* The restart is so quick that no node is taken for dead. */
void play_vanished_down(struct sim *sim)
{
    lose_sources(sim, false);
    node_crash(sim, 1, NODE_POWER);
    node_boot(sim, 1);
    scenario_end(sim);
}

void play_vanished_up(struct sim *sim)
{
    lose_sources(sim, false);
    sim->nodes[0].clock.base_ms += COPIES_RENEW_MS;
    scenario_end(sim);
}

/* ---- batches --------------------------------------------------------------------------------- */

#define EVALUATION_COUNT 100

static bool is_offering(struct sim *sim, void *arg)
{
    (void)arg;
    size_t count = sim->nodes[0].is_up ? mesh_unconfirmed(sim->nodes[0].mesh) : 0;
    return count > 0 && count < EVALUATION_COUNT;
}

/* A restarted node must offer its files in large batches. With one evaluation in each batch, the
 * confirmations would take two seconds. */
void play_batches(struct sim *sim)
{
    struct sim_eval *eval = NULL;
    scenario_wait(sim, 3 * SIM_S);
    for (unsigned i = 0; i < EVALUATION_COUNT; i++) {
        eval = load_make(sim, 1);
        load_submit(sim, eval, 0);
        if (!scenario_until(sim, is_confirmed, eval, 180 * SIM_S, "all is confirmed"))
            return;
    }
    node_crash(sim, 0, NODE_KILLED);
    node_boot(sim, 0);
    if (scenario_until(sim, is_offering, NULL, 10 * SIM_S, "n0 offers its files"))
        (void)scenario_until(sim, is_confirmed, eval, 500 * SIM_MS, "all is confirmed in time");
}
