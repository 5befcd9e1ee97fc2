/* failure: remembers why a project's preparation failed through the fault of a node.
 *
 * Such a failure is not stored in the document, because another node may succeed. The executor and
 * the leader keep it in memory as a plan (the record of a preparation's outcome). The leader stores
 * that plan if it gives the project up. */
#ifndef NODE_MESH_FAILURE_H
#define NODE_MESH_FAILURE_H

#include "node/mesh/state.h"

struct failure {
    uint64_t eval;
    uint32_t p;
    struct delta delta; /* Owned. Holds the plan of project `p`, with the error. */
    struct failure *next;
};

/* Copies `delta`, replacing the project's previous failure. Ignores a delta that is not a failed
 * plan of this preparation. */
void failure_keep(struct mesh *self, const struct work *preparation, const struct delta *delta);

/* Returns the last failure of project `p` (borrowed), or NULL. */
struct failure *failure_find(const struct mesh *self, uint64_t eval, uint32_t p);
/* Frees the failures of an evaluation, or all failures if `eval` is 0. */
void failure_forget(struct mesh *self, uint64_t eval);

#endif
