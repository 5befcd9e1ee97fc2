/* search: ends a stress test (a "search") at its first failure. A stress test compares two programs
 * on generated inputs, in batches of seeds that are scheduled like modules. The leader calls this
 * when it takes over and after each new result. */
#ifndef NODE_MESH_SEARCH_H
#define NODE_MESH_SEARCH_H

#include "node/mesh/state.h"

/* If a failure is stored, records all later batches as skipped, which also stops the running ones.
 * Earlier batches continue, so the lowest failing seed is found wherever the batches ran. `ballot`
 * is this leader's. Does nothing for other kinds of evaluations. */
void search_close(struct mesh *self, const struct doc *doc, struct ballot ballot);

#endif
