/* store_sweep: the store's interface for the sweep (node/space/), which verifies stored files in
 * the background and removes those that no document refers to. Call these functions from the event
 * loop. */
#ifndef NODE_STORE_STORE_SWEEP_H
#define NODE_STORE_STORE_SWEEP_H

#include "node/store/store.h"
#include "node/store/unnamed.h"

/* A deleted evaluation whose blobs may still be on the disk. The record that replaces its document
 * no longer names them, so DIR/deleted/<id> does, and the deletion continues after a crash. */
struct store_deletion {
    struct store_deletion *next; /* the next older deletion */
    uint64_t id;
    struct hash *blobs; /* the sweep may shorten this list */
    size_t count, capacity;
    /* The deletion is not of an evaluation, but of a replaced base (the archive that patches apply
     * to). `id` then derives from the base's hash. */
    bool is_of_base;
    bool is_begun; /* set by the sweep */
};

/* Returns the newest deletion, or NULL. Each is borrowed until its store_end_deletion(). */
struct store_deletion *store_deletions(const struct store *self);

/* Removes a blob, and a damaged copy of it in quarantine/. Returns whether the blob was there. */
bool store_discard_blob(struct store *self, const struct hash *hash, const char *ext);

/* Frees a deletion and removes its list. Call it after store_discard_blob() for its blobs. */
void store_end_deletion(struct store *self, struct store_deletion *deletion);

/* Returns false if a document or record is lost or unreadable. It could refer to any file, so no
 * file may be treated as garbage then. */
bool store_has_all_documents(const struct store *self);

/* Calls `fn` with the blobs that are pinned, or named by a record on its way to the disk. */
void store_each_blob_in_use(const struct store *self, doc_blob_fn *fn, void *arg);

/* Returns the new blobs that no document refers to yet; borrowed. */
const struct unnamed *store_unnamed(const struct store *self);

/* Call these for a log or a result whose file is damaged. The store writes the file again if it has
 * the content in memory; otherwise the evaluation is listed as lost. */
void store_rewrite_records(struct store *self);
void store_rewrite_result(struct store *self, uint64_t id);

#endif
