/* losses: the list of things that this node has stored once and lacks now. It is kept in
 * DIR/losses.jsonl, because its causes are gone after a compaction. An entry ends when the thing
 * is back or deleted, or when the operator acknowledges it. All functions are for the loop. */
#ifndef NODE_STORE_LOSSES_H
#define NODE_STORE_LOSSES_H

#include "node/store/loss.h"
#include "proto/base/err.h"

struct store;

/* Returns the open losses, oldest first. Borrowed until the next call that takes the store. */
const struct store_loss *store_losses(const struct store *self, size_t *count);

/* Says whether the result of an evaluation is listed as lost. */
bool store_has_lost(const struct store *self, uint64_t eval);

/* Says whether it was, and has not come back since the operator acknowledged that. */
bool store_has_lost_for_good(const struct store *self, uint64_t eval);

/* Lists a file of an evaluation that cannot have been evicted and that no peer has, unless it is
 * listed or acknowledged already. The entry ends when the blob is stored. */
void store_lose_blob(struct store *self, const struct hash *blob, uint64_t eval);

/* Ends the loss `id`, or all losses if it is 0. A lost evaluation then leaves lists and totals.
 * A crash right afterwards may bring the entry back. Errors: ERR_NOT_FOUND, ERR_UNAVAILABLE. */
int store_acknowledge(struct store *self, uint64_t id, struct err *err) ERR_CHECKED;

/* Call at the start of a node that remembers no peer. New peers have only the records that it gives
 * them, so store_repaired() will not end the present losses. */
void store_had_no_peers(struct store *self);

/* Ends store_repairing(), and leaves the losses listed. */
void store_unblock(struct store *self);

#endif
