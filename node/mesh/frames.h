/* frames: decodes the messages that arrive over links between nodes, and routes each to its part of
 * the mesh. A message about work may refer to a document that this node lacks. It is then deferred
 * until the document has been read. */
#ifndef NODE_MESH_FRAMES_H
#define NODE_MESH_FRAMES_H

#include "node/mesh/state.h"

/* Handles MESH_FRAME: one encoded message from `peer`. An invalid frame is counted and ignored. */
void frames_receive(struct mesh *self, uint64_t peer, const void *bytes, size_t len);

/* Routes a message that this node has sent to itself. */
void frames_receive_local(struct mesh *self, const struct wire_msg *msg);

/* Call when the read with this token has ended. Handles the frame that waited for it. */
void frames_resume(struct mesh *self, uint64_t token);
void frames_free(struct mesh *self);

#endif
