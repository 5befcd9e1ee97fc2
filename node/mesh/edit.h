/* edit: stores a user's change on this node and on a second full node before it is acknowledged. A
 * change sets facts (key-value data, such as an assignment's settings) or deletes a document.
 *
 * When the change is durable here, all full peers get it in PUT messages, which they confirm only
 * once it is on their disks. An edit may repeat or build on an earlier one that a peer lacks. So a
 * peer whose document still differs responds with a sketch, and must confirm the differing facts
 * too. One peer's confirmation is necessary. The others are awaited for a short time, so that the
 * user's next request finds the change on whichever node a reverse proxy chooses. */
#ifndef NODE_MESH_EDIT_H
#define NODE_MESH_EDIT_H

#include "node/mesh/state.h"

/* Handles MESH_EDIT, and copies `change`. Exactly one MESH_NOTED with `token` reports the
 * outcome. */
void edit_begin(struct mesh *self, uint64_t token, const struct mesh_edit *change);

/* Call when a local append of the edit with this token has ended. */
void edit_appended(struct mesh *self, uint64_t token, bool is_ok);

/* Handles a peer's confirmation of a PUT. Ignores it if no edit waits for it. */
void edit_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok);

/* Must run in every step, after the functions above: it sends the copies and ends the edits. */
void edit_tick(struct mesh *self);
uint64_t edit_deadline(const struct mesh *self);

void edit_free(struct mesh *self);

#endif
