/* failure: why a project could not be got ready on some node, by no fault of its own: what its plan
 * will say if no node does better. */
#ifndef NODE_MESH_FAILURE_H
#define NODE_MESH_FAILURE_H

#include "node/mesh/state.h"

struct failure {
    uint64_t eval;
    uint32_t p;
    struct delta delta; /* owned: one plan */
    struct failure *next;
};

/* Keeps the last one; a delta that is no such plan is ignored. Copies. */
void failure_keep(struct mesh *self, const struct work *preparation, const struct delta *delta);

/* NULL: none is known. */
struct failure *failure_find(const struct mesh *self, uint64_t eval, uint32_t p);
void failure_forget(struct mesh *self, uint64_t eval); /* 0: of all */

#endif
