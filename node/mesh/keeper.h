/* keeper: the receiving side of the replication of files. A keeper is one of the three nodes that
 * should have an evaluation's files. Other nodes offer them with KEEP (copies.h), and the keeper
 * fetches the missing ones. */
#ifndef NODE_MESH_KEEPER_H
#define NODE_MESH_KEEPER_H

#include "node/doc/inventory.h"
#include "node/mesh/pending.h"

/* Offers that are fetched at a time. Further offers are refused, and their senders retry. */
#define KEEPER_FETCHES_MAX 16
/* A step that has listed this many files reads no more documents. */
#define KEEPER_STEP_FILES 1024

/* Fills `out` (inventory_fini), which must be zeroed. Returns false if the document is absent,
 * damaged or empty. */
bool keeper_find_inventory(const struct mesh *self, uint64_t eval, struct inventory *out);

/* Says whether this node has the file, without verifying it. */
bool keeper_has_file(const struct mesh *self, const struct wire_file *file);

/* Describes files of an evaluation for pending_fetch(). The result lives until the next step. */
struct pending_blobs keeper_blobs(struct mesh *self, uint64_t eval, const struct wire_file *files,
                                  size_t count);

/* Returns whether this node would only delete the evaluation's files again: its disk is full, or
 * the evaluation is deleted or old enough to be evicted. */
bool keeper_is_unwanted(const struct mesh *self, const struct docs_info *info);

/* Fetches the offered files that are missing here, and answers KEPT. Files that this node would
 * only delete again are confirmed without being fetched. */
void keeper_on_keep(struct mesh *self, uint64_t peer, const struct wire_keep *keep);
/* Sends KEPT when the fetch for an offer has ended. */
void keeper_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);

#endif
