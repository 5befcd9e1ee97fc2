/* share: copies the result of a local attempt to a second node before it is stored here.
 *
 *   1. This node sends RESULT to the leader or, if it leads itself, to another replica. The agent,
 *      which manages the local attempts, repeats that every second and for each new leader.
 *   2. The receiver fetches the details (test outcomes, output, logs), appends the result to its
 *      document, and responds with RESULT_OK.
 *   3. This node appends the result.
 *
 * Clients see a result once it is in a document. So every visible result has its details on two
 * nodes, and survives the loss of either. If a node dies earlier, its result was never visible and
 * the module runs again. A node without peers appends at once, and any node does so after
 * SHARE_ALONE_MS without a confirmation.
 *
 * A worker does not count as a copy. The leader shares a worker's result as if it had run the
 * module itself, and confirms it to the worker after that. */
#ifndef NODE_MESH_SHARE_H
#define NODE_MESH_SHARE_H

#include "node/mesh/state.h"

#define SHARE_ALONE_MS 30000

/* Copies `delta`, which holds one result or plan, and keeps it for share_send(). */
void share_begin(struct mesh *self, const struct delta *delta, const struct work_ending *ending);

/* Sends or resends the result of `work`, when the agent reports it. Returns false if no result is
 * held for it, or only an outdated one. */
bool share_send(struct mesh *self, uint64_t leader, const struct work *work);

/* On the leader: shares a worker's result, whose details must be here. Copies the arguments, and
 * may be called again for the same result. */
void share_relay(struct mesh *self, uint64_t worker, const struct delta *delta,
                 const struct work_ending *ending);

/* Call after the agent has handled the end of `work`. Frees the result if the agent did not report
 * it, which means that it is no longer wanted. */
void share_drop_unsent(struct mesh *self, const struct work *work);

/* Handles RESULT_OK from `peer`, and starts the local append. Returns false if no result is
 * held. */
bool share_confirmed(struct mesh *self, uint64_t peer, const struct work *work);

/* Call when the local append has ended; `ending` says WORK_LOST if it failed. Frees the result. */
void share_written(struct mesh *self, const struct work_ending *ending);
/* Frees the held results of an evaluation, or all of them if `eval` is 0. */
void share_forget(struct mesh *self, uint64_t eval);

#endif
