/* execution: what this node executes: its agent, and what its runner says. */
#ifndef NODE_MESH_EXECUTION_H
#define NODE_MESH_EXECUTION_H

#include "node/mesh/pending.h"

void execution_step(struct mesh *self, const struct agent_event *event);

/* The tests of a module have begun to run here. */
void execution_begun(struct mesh *self, const struct work *work);

/* The runner has ended an attempt; `delta` is the record or plan that it left, or NULL. */
void execution_ended(struct mesh *self, const struct work_ending *ending,
                     const struct delta *delta);

/* The bundles that a chore waits for have come, or cannot be had. */
void execution_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);

#endif
