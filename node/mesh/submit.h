/* submit: submissions. An Idempotency-Key stands for one evaluation on whichever node it arrives. So
 * that two nodes never take in one key side by side, a single node decides: the key's home, first of
 * the live ones by rendezvous hashing. Whoever has the client sends it SUBMIT, and keeps the bundles
 * for it to fetch; when the home goes down, the next one is asked, which finds what the first one
 * may have confirmed.
 *
 * A home that others see elsewhere costs no safety: the key then has two evaluations, each with its
 * own id. */
#ifndef NODE_MESH_SUBMIT_H
#define NODE_MESH_SUBMIT_H

#include "node/mesh/state.h"

/* A client's request here, with or without a key. */
void submit_take(struct mesh *self, const struct mesh_event *event);

void submit_hear(struct mesh *self, uint64_t peer, const struct wire_submit *submit);
void submit_hear_answer(struct mesh *self, uint64_t peer, const struct wire_submitted *told);
void submit_peer_lost(struct mesh *self, uint64_t peer);
/* `peer` is still fetching a bundle: extends the deadlines of the submissions that wait. */
void submit_moves(struct mesh *self, uint64_t peer);

void submit_tick(struct mesh *self);
uint64_t submit_deadline(const struct mesh *self);

#endif
