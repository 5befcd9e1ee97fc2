/* ending: how an attempt ended, told to whom it concerns. */
#ifndef NODE_MESH_ENDING_H
#define NODE_MESH_ENDING_H

#include "node/mesh/state.h"

/* To this node's agent, which tells the leader. What the attempt left is durable here, or shared
 * (share.h). */
void ending_notify_agent(struct mesh *self, const struct work_ending *ending);

/* As leader, when the record is durable or there is none: ends the attempt in the queue, and lets
 * its executor, which may be this node, forget it. */
void ending_confirm(struct mesh *self, uint64_t executor, const struct work_ending *ending);

/* To another node, with the record or plan that the attempt left, encoded. `keep`: this node leads,
 * and wants `to` to have it, too. */
void ending_send(struct mesh *self, uint64_t to, const struct work_ending *ending,
                 const struct buf *delta, bool keep);

#endif
