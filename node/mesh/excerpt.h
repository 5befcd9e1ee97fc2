/* excerpt: the part of a document that a worker gets.
 *
 * A worker takes no part in replication. It reads a document when a leader offers or assigns work
 * of it (frames.c), and gets the request, the ballot, and the sources and plans of the projects
 * that it was assigned. It never gets the results of other nodes.
 *
 * When the evaluation is final or cancelled, the response is a tombstone, which deletes the
 * worker's copy and its files. No node reads documents from a worker, so the tombstone stays there.
 */
#ifndef NODE_MESH_EXCERPT_H
#define NODE_MESH_EXCERPT_H

#include "node/mesh/state.h"

#define EXCERPT_POLL_MS                                                                            \
    15000                    /* The interval at which a worker rereads its unfinished documents.   \
                              */
#define EXCERPT_SOON_MS 2000 /* The interval while one of its results is unconfirmed. */

/* On a full node: responds to a worker's READ. */
void excerpt_send(struct mesh *self, uint64_t worker, const struct wire_read *read);

/* On a worker: reads all open documents again, if that is due. Does nothing on a full node. */
void excerpt_tick(struct mesh *self);
uint64_t excerpt_deadline(const struct mesh *self);

/* Brings the next poll forward. Call when a result had to be sent again, because its evaluation may
 * have ended or have another leader. */
void excerpt_poll_soon(struct mesh *self);

#endif
