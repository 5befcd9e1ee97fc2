/* give_up: stores an error as the outcome of a module that no node could run, or of a project that
 * no node could prepare, so that the evaluation can end. */
#ifndef NODE_MESH_GIVE_UP_H
#define NODE_MESH_GIVE_UP_H

#include "node/mesh/state.h"

/* Called on the leader when its queue stops retrying `work`. `blame` names the cause. */
void give_up(struct mesh *self, const struct work *work, enum blame blame);

#endif
