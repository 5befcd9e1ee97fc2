/* minority: keeps a leader that does not reach a majority of the replicas from storing faults of
 * the mesh. The cause of such a fault is often the partition itself, and the other side may get a
 * real result.
 *
 * From the first fault, the leader holds all of them back for OWN_PATIENCE_MS. When that time is
 * over, or the majority is back, the work is tried again. */
#ifndef NODE_MESH_MINORITY_H
#define NODE_MESH_MINORITY_H

#include "node/mesh/state.h"

/* Call when work on an evaluation has failed through a fault of the mesh. Returns true if the fault
 * must not be stored. */
bool minority_holds_back(struct mesh *self, uint64_t eval);

/* The tick runs in every step. It ends the holds that are due, and says whether there was one. The
 * deadline is in monotonic ms, or UINT64_MAX. */
bool minority_tick(struct mesh *self);
uint64_t minority_deadline(const struct mesh *self);

#endif
