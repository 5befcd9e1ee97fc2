/* records: merges logs and snapshots in memory, without an open store, for backup and `verify`.
 * Each line of such a file is a record: a change to a document (delta), or a small blob. Pure. */
#ifndef NODE_STORE_RECORDS_H
#define NODE_STORE_RECORDS_H

#include "node/doc/doc.h"
#include "node/store/id_set.h"
#include "proto/base/buf.h"

/* A zeroed struct is empty. */
struct records {
    struct doc **docs; /* the merged documents, sorted by id; owned */
    size_t count, capacity;
    struct buf text; /* the records that were kept, in the format of a log */
};

void records_fini(struct records *self);

/* Merges a delta into `docs`, and leaves `text` alone. Returns whether its document has changed. */
bool records_join(struct records *self, const struct delta *delta);

/* The results and blobs that have files of their own, and need no records. Both sets are sorted. */
struct records_filed {
    const struct id_set *results, *blobs;
};

/* Adds each sound line of `text` that has new information, or that this release cannot read. Leaves
 * out records covered by `filed`, which may be NULL, but never a deletion. Also leaves out records
 * of expiry, which are the decision of one node and would apply to the results of all. */
void records_add(struct records *self, const struct buf *text, const struct records_filed *filed);

#endif
