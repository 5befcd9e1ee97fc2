/* doc_base: the base of a project that is stored as a patch (runner/intake/patch.h).
 *
 * The request names the first base, for one project at most. After a deletion, nodes replace it
 * with one that lacks the deleted files (node/space/repack.h). The replacements are a set that only
 * grows, also in a final document. Each gives the same tree with the patch, and the largest by
 * (gen, bundle, tree) counts. The others tell a node that its older copy is still good. */
#ifndef NODE_DOC_DOC_BASE_H
#define NODE_DOC_DOC_BASE_H

#include "proto/base/hash.h"

#include <stdbool.h>

struct delta;
struct doc;

#define DOC_BASES_MAX 65536 /* in one delta */

/* All zero for none. */
struct doc_base {
    struct hash bundle; /* blob */
    struct hash tree;   /* of the base alone */
    uint32_t gen;       /* larger than that of the base that it replaces */
};

/* Calls `fn` with the bundle of every base that the document has had. */
void doc_each_base(const struct doc *doc, void (*fn)(void *arg, const struct hash *bundle),
                   void *arg);

/* For the files that join, write and read documents. */
bool doc_has_base(const struct doc *doc, const struct doc_base *base);
void doc_join_bases(struct doc *doc, const struct delta *delta, unsigned *changed);

#endif
