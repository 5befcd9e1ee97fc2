/* execution: runs work on this node, for any leader. It drives the agent (loadbalance/agent.h),
 * which fills the node's slots, and handles the events that mesh_step() gets from the runner. */
#ifndef NODE_MESH_EXECUTION_H
#define NODE_MESH_EXECUTION_H

#include "node/mesh/pending.h"

/* Passes an event to the agent, applies its effects and sends its messages. */
void execution_step(struct mesh *self, const struct agent_event *event);

/* Handles MESH_BEGUN: the tests of a local module have begun to run. */
void execution_begun(struct mesh *self, const struct work *work);

/* Handles MESH_ENDED. `delta` holds the module's result or the preparation's plan, or is NULL. It
 * is copied. */
void execution_ended(struct mesh *self, const struct work_ending *ending,
                     const struct delta *delta);

/* Starts or ends the preparation that waited for this fetch of its project's files. */
void execution_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);

#endif
