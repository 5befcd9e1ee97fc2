/* invariants: the conditions that a leader's queue and a node's agent maintain between their steps.
 *
 * The simulator checks them after every step of a node, so that it reports a bug at the step that
 * causes it. The daemon does not link this code. */
#ifndef LOADBALANCE_INVARIANTS_H
#define LOADBALANCE_INVARIANTS_H

#include "loadbalance/agent.h"
#include "loadbalance/queue.h"

/* Each returns a static description of the first broken invariant, or NULL if all hold. */
const char *queue_find_violation(const struct queue *self);
const char *agent_find_violation(const struct agent *self);

#endif
