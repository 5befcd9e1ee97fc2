/* leader: what this node does as leader: its queue, and what executors say to it. */
#ifndef NODE_MESH_LEADER_H
#define NODE_MESH_LEADER_H

#include "node/mesh/state.h"

void leader_step(struct mesh *self, const struct queue_event *event);

/* Ends this node's lead if the ballot is higher. Agents follow the highest ballot that they hear
 * of, so the leader must hear of it too, or its work would wait for ever. */
void leader_on_ballot(struct mesh *self, uint64_t eval, struct ballot ballot);

void leader_on_refuse(struct mesh *self, uint64_t peer, const struct wire_msg *msg);
void leader_on_progress(struct mesh *self, uint64_t peer, const struct wire_progress *progress);

#endif
