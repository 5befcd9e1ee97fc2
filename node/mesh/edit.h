/* edit: stores a user's change of facts, or a deletion, here and on a second full node.
 *
 * When the change is durable here, one peer gets its documents with PUT data, which every release
 * confirms from its disk. They are sent whole, because an edit may repeat or build on an earlier
 * one that was never confirmed. Each second without a confirmation, another peer gets them. */
#ifndef NODE_MESH_EDIT_H
#define NODE_MESH_EDIT_H

#include "node/mesh/state.h"

/* Takes MESH_EDIT. Exactly one MESH_NOTED with `token` follows. Copies `change`. */
void edit_begin(struct mesh *self, uint64_t token, const struct mesh_edit *change);

/* An append of the edit with this token has ended. */
void edit_appended(struct mesh *self, uint64_t token, bool is_ok);

/* Ignores a response that no edit waits for. */
void edit_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok);

/* Must run in every step, after the functions above: it sends the copies and ends the edits. */
void edit_tick(struct mesh *self);
uint64_t edit_deadline(const struct mesh *self);

void edit_free(struct mesh *self);

#endif
