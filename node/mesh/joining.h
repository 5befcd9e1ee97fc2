/* joining: drives node/sync/catch_up.h, and knows which addresses of --join have answered. */
#ifndef NODE_MESH_JOINING_H
#define NODE_MESH_JOINING_H

#include "node/mesh/state.h"

void joining_init(struct mesh *self);
void joining_free(struct mesh *self);

/* Takes MESH_RESOLVED. */
void joining_resolved(struct mesh *self, const struct mesh_event *event);

/* Says whether any mesh may adopt this node: it has no member and no document, and --join names no
 * other node. A node that is still waiting for its --join would connect two meshes. */
bool joining_is_unused(const struct mesh *self);

/* Steps the machine; the time is filled in. */
void joining_step(struct mesh *self, struct catch_up_event event);

/* Lets the machine decide. The other machines must have no events left. */
void joining_tick(struct mesh *self);

#endif
