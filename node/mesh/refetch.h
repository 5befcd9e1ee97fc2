/* refetch: restores files that are absent although they were not evicted. It runs in the
 * background, from the mesh's tick.
 *
 * It covers files that this node has quarantined as damaged, and the files of assignments of which
 * it should keep a copy. The node reads the documents of assignments when it has caught up after
 * its start and then daily, and all documents after a quarantine. It asks all full nodes for the
 * files of one evaluation at a time, with growing pauses, until it has them. Access tokens and
 * packed environments are not restored. */
#ifndef NODE_MESH_REFETCH_H
#define NODE_MESH_REFETCH_H

#include "node/mesh/state.h"

/* Sets self->refetch. It stays idle on a node that keeps no copies. */
void refetch_init(struct mesh *self);
void refetch_free(struct mesh *self);

/* Handles MESH_DAMAGED: starts to look for a blob that was quarantined or is listed as lost. */
void refetch_damaged(struct mesh *self, const struct hash *blob);

/* Call when a document has changed. `changed` is a mask of enum doc_change. */
void refetch_changed(struct mesh *self, uint64_t eval, unsigned changed);

/* Call when the fetch has ended, with or without the files. */
void refetch_fetched(struct mesh *self);

/* The tick reads the next documents once the deadline (monotonic ms, or UINT64_MAX) has come. */
void refetch_tick(struct mesh *self);
uint64_t refetch_deadline(const struct mesh *self);

#endif
