/* frames: messages, to the part that they are for. What a node says of work may be about a document
 * that this node has not got yet: then it is read first. */
#ifndef NODE_MESH_FRAMES_H
#define NODE_MESH_FRAMES_H

#include "node/mesh/state.h"

/* A frame of another node. */
void frames_receive(struct mesh *self, uint64_t peer, const void *bytes, size_t len);

/* A message of this node to itself. */
void frames_receive_local(struct mesh *self, const struct wire_msg *msg);

/* A question of ours was answered: the frame that waited for it goes on. */
void frames_resume(struct mesh *self, uint64_t token);
void frames_free(struct mesh *self);

#endif
