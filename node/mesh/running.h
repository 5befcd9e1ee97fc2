/* running: reports which modules of an evaluation run on which nodes. The local API uses
 * mesh_running() and its neighbours in mesh.h; other nodes get a LIVE message. */
#ifndef NODE_MESH_RUNNING_H
#define NODE_MESH_RUNNING_H

#include "node/mesh/state.h"

/* Sends LIVE to `peer`, which is reading the evaluation. Does nothing unless this node leads it. */
void running_send(struct mesh *self, uint64_t peer, uint64_t eval);

/* Takes a report of `peer`, and keeps it if users are to see it. Does nothing unless this node
 * leads the evaluation. */
void running_take_activity(struct mesh *self, uint64_t peer, const struct work *work,
                           const struct work_activity *activity);

/* Wakes the clients of each led evaluation whose wait has begun, changed or ended, or whose slow
 * activity has ended. Call regularly. */
void running_review_waits(struct mesh *self);

#endif
