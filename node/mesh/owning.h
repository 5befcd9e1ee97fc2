/* owning: connects the mesh with the state machines for leadership (node/own/) and for the
 * replication of documents (node/sync/). mesh_step() calls it for each queued event of theirs. */
#ifndef NODE_MESH_OWNING_H
#define NODE_MESH_OWNING_H

#include "node/mesh/state.h"

/* Each passes one event to its machine, and applies the effects. */
void owning_step(struct mesh *self, const struct own_event *event);
void owning_step_sync(struct mesh *self, const struct sync_event *event);

#endif
