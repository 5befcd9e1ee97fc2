/* needed_bases: checks that a backup has the base of each patch. An edited project may be stored as
 * a patch to an earlier archive, its base, and cannot be unpacked without it. Other absent blobs
 * are no fault, because they may be on other nodes; but a node keeps a patch and its base
 * together. */
#ifndef NODE_STORE_NEEDED_BASES_H
#define NODE_STORE_NEEDED_BASES_H

#include "node/store/audit.h"
#include "node/store/records.h"

/* The documents seen during one backup. A zeroed struct is empty. */
struct needed_bases {
    struct records patched; /* the documents with patches, reduced to their requests and bases */
    struct id_set past;     /* expired and deleted evaluations, which need no base */
};

void needed_bases_fini(struct needed_bases *self);

/* Adds one version of a document, or a part of it, in any order. `doc` is not retained. */
void needed_bases_add(struct needed_bases *self, const struct doc *doc);

/* Adds a fault to `source`, the finished audit of the data folder, for each evaluation whose base
 * has no sound file in the folder `backup`, unless the node may have evicted it. Blocks. */
void needed_bases_check(struct needed_bases *self, struct audit *source, const char *backup);

#endif
