/* records: joins files of records (line.h) without a store, for backup and `verify`. Pure. */
#ifndef NODE_STORE_RECORDS_H
#define NODE_STORE_RECORDS_H

#include "node/doc/doc.h"
#include "node/store/id_set.h"
#include "proto/base/buf.h"

/* Zero is empty. */
struct records {
    struct doc **docs; /* by id; owned */
    size_t count, capacity;
    struct buf text; /* the lines that give all of this */
};

void records_fini(struct records *self);

/* Joins a delta into `docs`, and leaves `text` alone. Returns whether its document has changed. */
bool records_join(struct records *self, const struct delta *delta);

/* The content that has files of its own, and needs no records. Both sets are sorted. */
struct records_filed {
    const struct id_set *results, *blobs;
};

/* Adds each sound line of `text` that says something new, or that this release cannot read. Leaves
 * out the content of `filed`, which may be NULL, but never a deletion. Also leaves out records of
 * expiry, which are the decision of one node and would apply to the results of all. */
void records_add(struct records *self, const struct buf *text, const struct records_filed *filed);

#endif
