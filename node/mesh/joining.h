/* joining: drives node/sync/catch_up.h, and knows which addresses of --join have answered. */
#ifndef NODE_MESH_JOINING_H
#define NODE_MESH_JOINING_H

#include "node/mesh/state.h"

void joining_init(struct mesh *self);
void joining_free(struct mesh *self);

/* Takes MESH_RESOLVED. */
void joining_resolved(struct mesh *self, const struct mesh_event *event);

/* Steps the machine; the time is filled in. */
void joining_tell(struct mesh *self, struct catch_up_event event);

/* Lets the machine decide. The other machines must have no events left. */
void joining_tick(struct mesh *self);

#endif
