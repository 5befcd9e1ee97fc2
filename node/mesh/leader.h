/* leader: drives the queue (loadbalance/queue.h), which hands out the work of the evaluations that
 * this node leads, and handles messages from the nodes that run this work. */
#ifndef NODE_MESH_LEADER_H
#define NODE_MESH_LEADER_H

#include "node/mesh/state.h"

/* Passes an event to the queue, sends its messages, and stores errors for work that it gives up. */
void leader_step(struct mesh *self, const struct queue_event *event);

/* Ends this node's leadership if `ballot` (a leader's term and id) is higher than its own. Other
 * nodes follow the highest ballot that they know, so this node's work would otherwise wait for
 * ever. */
void leader_on_ballot(struct mesh *self, uint64_t eval, struct ballot ballot);

/* Handles REFUSE: `peer` gives assigned work back. */
void leader_on_refuse(struct mesh *self, uint64_t peer, const struct wire_msg *msg);
/* Handles PROGRESS, which extends a module's deadline, reports the start-up time of its session, or
 * reports that it runs and how many tests have finished. */
void leader_on_progress(struct mesh *self, uint64_t peer, const struct wire_progress *progress);

#endif
