/* A simulator scenario for deletions: a node is down while an evaluation is deleted, and returns
 * with a complete copy. The evaluation must end up deleted on all nodes. */
#include "tests/sim/scenario.h"

static bool all_are_done(struct sim *sim, void *arg)
{
    for (unsigned n = 0; n < sim->node_count; n++) {
        const struct doc *doc = scenario_doc(sim, n, arg);
        if (!doc || !doc_is_final(doc))
            return false;
    }
    return true;
}

static bool is_purged(struct sim *sim, void *arg)
{
    (void)sim;
    return ((const struct sim_eval *)arg)->purge_acked;
}

void play_past(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, all_are_done, eval, 120 * SIM_S, "all have the result"))
        return;
    node_crash(sim, 3, NODE_KILLED);
    scenario_wait(sim, 5 * SIM_S);
    load_purge(sim, eval, 0);
    if (!scenario_until(sim, is_purged, eval, 20 * SIM_S, "it is deleted"))
        return;
    scenario_wait(sim, 10 * SIM_S);
    node_boot(sim, 3);
    scenario_wait(sim, 5 * SIM_S);
    scenario_end(sim);
}
