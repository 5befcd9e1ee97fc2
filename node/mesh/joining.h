/* joining: connects the mesh with the catch-up machine (node/sync/catch_up.h), which decides when a
 * starting node has copied enough to serve clients. It tracks which addresses of --join have
 * responded, and carries out the machine's retries. */
#ifndef NODE_MESH_JOINING_H
#define NODE_MESH_JOINING_H

#include "node/mesh/state.h"

void joining_init(struct mesh *self);
void joining_free(struct mesh *self);

/* Handles MESH_RESOLVED: contacts the addresses of a host name, and remembers them if the name is a
 * value of --join. */
void joining_resolved(struct mesh *self, const struct mesh_event *event);

/* Says whether any mesh may adopt this node: it has no member and no document, and --join names no
 * other node. A node that is still waiting for its --join would connect two meshes. */
bool joining_is_unused(const struct mesh *self);

/* Passes an event to the catch-up machine, with the current time, and applies the effect. */
void joining_step(struct mesh *self, struct catch_up_event event);

/* Lets the catch-up machine update its state. Call in each step, after the other machines have
 * handled all their events. */
void joining_tick(struct mesh *self);

#endif
