/* needed_bases: finds the patches of a data folder whose base (node/doc/doc_base.h) is not in its
 * backup. Other absent blobs are no fault, because they may be on other nodes; but a node keeps a
 * patch and its base together. */
#ifndef NODE_STORE_NEEDED_BASES_H
#define NODE_STORE_NEEDED_BASES_H

#include "node/store/audit.h"
#include "node/store/records.h"

/* Zero is empty. */
struct needed_bases {
    struct records patched; /* only their requests and bases */
    struct id_set past;     /* expired and deleted evaluations, which need no base */
};

void needed_bases_fini(struct needed_bases *self);

/* Takes one version of a document, or a part of it, in any order. Copies what it keeps. */
void needed_bases_add(struct needed_bases *self, const struct doc *doc);

/* Adds a fault to `source`, the finished audit of the data folder, for each evaluation whose base
 * has no sound file in the folder `backup`, unless the node may have evicted it. Blocks. */
void needed_bases_check(struct needed_bases *self, struct audit *source, const char *backup);

#endif
