/* standing: determines whether an evaluation that is submitted again was accepted before. Its main
 * function, mesh_standing(), is declared in mesh.h. */
#ifndef NODE_MESH_STANDING_H
#define NODE_MESH_STANDING_H

#include "node/mesh/state.h"

/* Returns whether the evaluation has or had a leader, as far as this node can tell. */
bool standing_was_led(const struct mesh *self, const struct doc *doc);

/* For an evaluation with `doc_req.key_hash`. Returns how many nodes have stored it at least, if a
 * retry may get it: its first leader has led it, or its result is committed and not cancelled.
 * Otherwise returns 0, because its first node may have refused it, and may yet cancel it. */
unsigned standing_count_confirmed(const struct mesh *self, const struct doc *doc);

#endif
