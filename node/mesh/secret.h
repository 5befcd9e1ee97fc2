/* secret: deletes the access token of an evaluation's private repositories as early as possible.
 * Only the replicas keep the token, and only while they might have to clone. Each node decides this
 * for itself, after changes of the document. */
#ifndef NODE_MESH_SECRET_H
#define NODE_MESH_SECRET_H

#include "node/mesh/state.h"

/* Emits MESH_FORGET_SECRET unless this node still needs the token with this hash. The token belongs
 * to `eval`, or came with a submission under that id. */
void secret_release(struct mesh *self, uint64_t eval, const struct hash *secret);

#endif
