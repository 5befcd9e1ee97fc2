/* results: what a node that ran something says of its end, to the leader of the evaluation, or to
 * the node that is to keep it for one that leads itself: see share.h. */
#ifndef NODE_MESH_RESULTS_H
#define NODE_MESH_RESULTS_H

#include "node/mesh/state.h"

/* A result whose evidence is on its way here. */
struct results_incoming;

void results_receive(struct mesh *self, uint64_t peer, const struct wire_result *result);
void results_fetched(struct mesh *self, struct results_incoming *incoming_owned, bool is_ok);
void results_free(struct results_incoming *incoming_owned);

#endif
