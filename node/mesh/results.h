/* results: receives RESULT messages, which report the end of an attempt on another node. The
 * receiver is the evaluation's leader, or a node that the leader asks to store a second copy.
 * share.h is the sending side. */
#ifndef NODE_MESH_RESULTS_H
#define NODE_MESH_RESULTS_H

#include "node/mesh/state.h"

/* A result that waits while the blobs with its details are fetched. */
struct results_incoming;

/* Stores and confirms a result, after fetching its details. An invalid one is counted and
 * ignored. */
void results_receive(struct mesh *self, uint64_t peer, const struct wire_result *result);
/* Continues when that fetch has ended, and frees `incoming_owned`. */
void results_fetched(struct mesh *self, struct results_incoming *incoming_owned, bool is_ok);
void results_free(struct results_incoming *incoming_owned);

#endif
