/* store_sweep: the calls that the sweep (node/space/) makes into the store, on the loop. */
#ifndef NODE_STORE_STORE_SWEEP_H
#define NODE_STORE_STORE_SWEEP_H

#include "node/store/store.h"
#include "node/store/unnamed.h"

/* A deleted evaluation whose files may still be here. Its tombstone no longer names them, so
 * DIR/deleted/<id> does, and the deletion continues after a crash. */
struct store_deletion {
    struct store_deletion *next; /* an older one */
    uint64_t id;
    struct hash *blobs; /* the sweep may shorten this list */
    size_t count, capacity;
    bool is_of_base; /* of a replaced base, not of an evaluation; `id` derives from its hash */
    bool is_begun;   /* set by the sweep */
};

/* Returns the newest deletion, or NULL. Each is borrowed until its store_end_deletion(). */
struct store_deletion *store_deletions(const struct store *self);

/* Removes a blob, and a damaged copy of it in quarantine/. Returns whether the blob was there. */
bool store_discard_blob(struct store *self, const struct hash *hash, const char *ext);

/* Call it after store_discard_blob() for the deletion's blobs. */
void store_end_deletion(struct store *self, struct store_deletion *deletion);

/* False if a document or record is lost or unreadable, so that it may name any file. */
bool store_has_all_documents(const struct store *self);

/* Calls `fn` with the blobs that are pinned, or named by a record on its way to the disk. */
void store_each_blob_in_use(const struct store *self, doc_blob_fn *fn, void *arg);

/* The blobs that wait for a document (unnamed.h); borrowed. */
const struct unnamed *store_unnamed(const struct store *self);

/* Call these for a file that did not verify. The store writes it again if it has the content in
 * memory; otherwise the evaluation is lost, as in store_find(). */
void store_rewrite_records(struct store *self);
void store_rewrite_result(struct store *self, uint64_t id);

#endif
