/* undecided: keeps the result of a deferred module until the leader knows whether it counts.
 *
 * The module failed without the modules before it. If the suite proves short, it runs again after
 * them; otherwise the leader sends STANDS. The results are only in memory: no client has seen them,
 * and the leader repeats a module whose result is gone. */
#ifndef NODE_MESH_UNDECIDED_H
#define NODE_MESH_UNDECIDED_H

#include "node/mesh/state.h"

/* Copies `delta`, which has the result of `work`. */
void undecided_keep(struct mesh *self, const struct work *work, const struct delta *delta);

/* Reports the result like any other. Gives the module back to `peer` if there is none. */
void undecided_on_stands(struct mesh *self, uint64_t peer, const struct wire_stands *stands);

/* Frees the results of an evaluation, or all of them if `eval` is 0. */
void undecided_forget(struct mesh *self, uint64_t eval);

#endif
