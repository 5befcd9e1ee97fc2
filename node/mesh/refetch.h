/* refetch: looks for absent files that cannot have been evicted.
 *
 * These are the files that this node has quarantined, and the files of assignments of which it is a
 * keeper (copies.h). The node reads the documents of assignments when it has caught up and then
 * daily, and all documents after a quarantine. It asks all full nodes for the files of one
 * evaluation at a time, with growing pauses, until it has them. Secrets and parcels are no files of
 * an evaluation. */
#ifndef NODE_MESH_REFETCH_H
#define NODE_MESH_REFETCH_H

#include "node/mesh/state.h"

/* Sets self->refetch. It stays idle on a node that keeps no copies. */
void refetch_init(struct mesh *self);
void refetch_free(struct mesh *self);

/* Takes MESH_DAMAGED. */
void refetch_damaged(struct mesh *self, const struct hash *blob);

/* Call when a document has changed; `changed` is of enum doc_change. */
void refetch_changed(struct mesh *self, uint64_t eval, unsigned changed);

/* Call when the fetch has ended, with or without the files. */
void refetch_fetched(struct mesh *self);

void refetch_tick(struct mesh *self);
uint64_t refetch_deadline(const struct mesh *self);

#endif
