/* running: what runs of an evaluation, and where: for this node's API, and for other nodes. */
#ifndef NODE_MESH_RUNNING_H
#define NODE_MESH_RUNNING_H

#include "node/mesh/state.h"

/* Tells `peer`, who reads an evaluation, if this node leads it. */
void running_send(struct mesh *self, uint64_t peer, uint64_t eval);

#endif
