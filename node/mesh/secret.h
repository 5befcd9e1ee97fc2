/* secret: what opens an evaluation's repositories is on its replicas, and nowhere else, for as long
 * as they might have to clone. Each node forgets it for itself. */
#ifndef NODE_MESH_SECRET_H
#define NODE_MESH_SECRET_H

#include "node/mesh/state.h"

/* Forgets a secret that this node needs no more; it is `eval`'s, or was meant to be. */
void secret_release(struct mesh *self, uint64_t eval, const struct hash *secret);

#endif
