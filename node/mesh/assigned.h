/* assigned: handles the messages that leaders send to this node as an executor, that is, as a node
 * that runs their work. frames.c calls it, and it passes the messages on to the agent, which
 * manages this node's slots. */
#ifndef NODE_MESH_ASSIGNED_H
#define NODE_MESH_ASSIGNED_H

#include "node/mesh/state.h"

/* Handle OFFER (a leader has work) and ASSIGN (work for this node). Each returns false if the
 * message must wait until its document has been read from the leader. Without `can_wait`, such an
 * ASSIGN is refused instead. */
bool assigned_offer(struct mesh *self, uint64_t peer, const struct wire_msg *msg);
bool assigned_work(struct mesh *self, uint64_t peer, const struct wire_msg *msg, bool can_wait);
/* Handles RESULT_OK: `peer` has received results of this node, which need not be sent again. */
void assigned_confirmed(struct mesh *self, uint64_t peer, const struct wire_result_ok *ok);

#endif
