/* ending: reports the end of an attempt, which is one run of a module or of a preparation. The
 * report travels from the agent of the executor (the node that ran it) to the evaluation's leader,
 * which confirms it. Each function performs one of these steps. */
#ifndef NODE_MESH_ENDING_H
#define NODE_MESH_ENDING_H

#include "node/mesh/state.h"

/* Passes the end to this node's agent, which reports it until the leader confirms. The attempt's
 * result, if any, must be durable here or have been given to share_begin(). */
void ending_notify_agent(struct mesh *self, const struct work_ending *ending);

/* Sends RESULT_OK to the executor, which may be this node, and ends the attempt in the leader's
 * queue. Call when the result is durable, or if there is none. */
void ending_confirm(struct mesh *self, uint64_t executor, const struct work_ending *ending);

/* Sends RESULT to node `to`. `delta` is the encoded result or plan, and may be empty. `keep` means
 * that this node is the leader, and asks `to` to store the second copy. */
void ending_send(struct mesh *self, uint64_t to, const struct work_ending *ending,
                 const struct buf *delta, bool keep);

#endif
