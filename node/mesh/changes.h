/* changes: handles the end of an append to a document, or of a fetch of blobs. Every change of a
 * document takes effect here, once it is durable, whether it came from this node or from a peer. */
#ifndef NODE_MESH_CHANGES_H
#define NODE_MESH_CHANGES_H

#include "node/mesh/state.h"

/* mesh_step() calls these for MESH_APPENDED and MESH_FETCHED. Unknown tokens are ignored. */
void changes_appended(struct mesh *self, const struct mesh_event *event);
void changes_fetched(struct mesh *self, const struct mesh_event *event);

#endif
