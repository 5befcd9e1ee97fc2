/* keys: finds the evaluation that an Idempotency-Key has started.
 *
 * Such an evaluation has an id of its own, in the family of the key's hash (id_family()). A node
 * looks a key up with a READ of that hash, which goes to the key's replicas. Each of them names the
 * evaluation that it knows in a FOUND, before its DOC. The main function, mesh_find_key(), is
 * declared in mesh.h. */
#ifndef NODE_MESH_KEYS_H
#define NODE_MESH_KEYS_H

#include "node/mesh/state.h"

/* Sends FOUND if `read` names a key that has a confirmed evaluation here. */
void keys_on_read(struct mesh *self, uint64_t peer, const struct wire_read *read);

/* Keeps a peer's FOUND for a few seconds, until the READ that caused it has ended. */
void keys_on_found(struct mesh *self, const struct wire_found *found);

#endif
