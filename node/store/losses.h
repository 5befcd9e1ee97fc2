/* losses: the list of results, blobs and log records that this node once stored and now lacks. It
 * is kept in DIR/losses.jsonl, because a compaction of the log removes the evidence. An entry is
 * open until the data is restored or deleted, or the operator acknowledges the loss. Call all
 * functions from the event loop. */
#ifndef NODE_STORE_LOSSES_H
#define NODE_STORE_LOSSES_H

#include "node/store/loss.h"
#include "proto/base/err.h"

struct store;

/* Returns the open losses, oldest first. Borrowed until the next call that takes the store. */
const struct store_loss *store_losses(const struct store *self, size_t *count);

/* Says whether the result of an evaluation is listed as lost. */
bool store_has_lost(const struct store *self, uint64_t eval);

/* Says whether the operator has acknowledged the loss of a result, and it has not come back
 * since. */
bool store_has_lost_for_good(const struct store *self, uint64_t eval);

/* Records the loss of a blob, unless it is listed or acknowledged already. Call it for a blob that
 * cannot have been evicted and that no peer has. The entry ends when the blob is stored again. */
void store_lose_blob(struct store *self, const struct hash *blob, uint64_t eval);

/* Acknowledges the loss `id`, or all losses if it is 0. A lost evaluation then disappears from
 * lists and totals. A crash right afterwards may bring the entry back. Errors: ERR_NOT_FOUND,
 * ERR_UNAVAILABLE. */
int store_acknowledge(struct store *self, uint64_t id, struct err *err) ERR_CHECKED;

/* Call at the start of a node that remembers no peer. Marks the lost records as the only copies:
 * future peers have only the records that this node gives them, so store_repaired() must not end
 * these losses. */
void store_had_no_peers(struct store *self);

/* Makes store_repairing() false, so that the node accepts work again. The losses stay listed. */
void store_unblock(struct store *self);

#endif
