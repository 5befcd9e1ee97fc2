/* Rules M1 to M3: after every step of a node, its state machines satisfy their own invariants. */
#include "loadbalance/invariants.h"
#include "node/mesh/state.h"
#include "node/own/invariants.h"
#include "tests/sim/sim.h"

static void report_violation(struct sim *self, const struct sim_node *node, const char *rule,
                             const char *violation)
{
    if (violation)
        check_violation(self, rule, "%s: %s", node->label, violation);
}

void check_invariants(struct sim *self, const struct sim_node *node)
{
    /* A deliberate fault tests the rules for the whole mesh, so it is left for them to detect. */
    if (self->options.mutation != OWN_SOUND || self->options.balance_fault != BALANCE_SOUND)
        return;
    report_violation(self, node, "M1", own_find_violation(node->mesh->own));
    report_violation(self, node, "M2", queue_find_violation(node->mesh->queue));
    report_violation(self, node, "M3", agent_find_violation(node->mesh->agent));
}
