/* replicas: reads the list of an evaluation's replicas, the nodes that store its request and
 * sources. The document has the list beside the leader's ballot, in `fence`. The mesh uses it to
 * decide where to fetch files and where to send copies. */
#ifndef NODE_MESH_REPLICAS_H
#define NODE_MESH_REPLICAS_H

#include "node/mesh/state.h"

/* Fills `out`, an array of WIRE_SOURCES_MAX ids, and returns the count. The first id is always this
 * node's, even if it is no replica; the other replicas follow. */
size_t replicas_list(const struct mesh *self, const struct doc *doc, uint64_t *out);

bool replicas_has_self(const struct mesh *self, const struct doc *doc);

#endif
