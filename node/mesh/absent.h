/* absent: keeps the member list (member_list.h) up to date, and equal on all full nodes. SWIM
 * spreads the live members, so only the other entries are sent. A worker's list stays empty.
 *
 * mesh_needs_copy(), mesh_is_left_alone() and mesh_may_be_stale() follow from the list. */
#ifndef NODE_MESH_ABSENT_H
#define NODE_MESH_ABSENT_H

#include "node/mesh/state.h"

/* Reads the stored list, and contacts its members. */
void absent_init(struct mesh *self);

/* Handles ABSENT from a full node. */
void absent_merge(struct mesh *self, const struct wire_absent *list);

/* Retires a member, unless it is unknown or live. */
void absent_retire(struct mesh *self, uint64_t node);

/* Sends the list. Call after each round of sync, which also follows each loss of messages. */
void absent_send(struct mesh *self, uint64_t peer);

/* Call when this node begins to leave. After a verified hand-over, it retires on all peers. */
void absent_leave(struct mesh *self);

/* Call when it has left. Peers that are draining then count as stopped, since this node cannot see
 * them stop any more. */
void absent_left(struct mesh *self);

/* Call in each step. Retires this node's predecessors, and stores and sends a changed list. */
void absent_tick(struct mesh *self);

/* Says whether this node has had peers, and all are retired. */
bool absent_are_all_retired(const struct mesh *self);

#endif
