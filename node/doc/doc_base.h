/* doc_base: the base of a project that is stored as a patch. The base is the bundle (the compressed
 * archive) of an earlier upload, and the patch holds only the changes to it.
 *
 * The request names the first base, for at most one project. After a deletion, node/space replaces
 * the base with one that lacks the deleted files. The replacements form a set that only grows, even
 * after the evaluation has ended. With the patch applied, every base gives the same files. The
 * largest by (gen, bundle, tree) is the current base; the others tell a node that its older copy is
 * still usable. */
#ifndef NODE_DOC_DOC_BASE_H
#define NODE_DOC_DOC_BASE_H

#include "proto/base/hash.h"

struct delta;
struct doc;

#define DOC_BASES_MAX 65536 /* in one delta */

/* All members are zero if the project is not a patch. */
struct doc_base {
    struct hash bundle; /* the hash of the stored archive */
    struct hash tree;   /* the hash of the base's content, without the patch */
    uint32_t gen;       /* the generation: larger than that of the base that it replaces */
};

/* Calls `fn` with the bundle of every base that the document has had. */
void doc_each_base(const struct doc *doc, void (*fn)(void *arg, const struct hash *bundle),
                   void *arg);

/* The parts of doc_has() and doc_apply() that handle replacement bases. Joining adds the delta's
 * bases to the set, and sets DOC_CHANGED_BASE in `changed` if any was new. */
bool doc_has_base(const struct doc *doc, const struct doc_base *base);
void doc_join_bases(struct doc *doc, const struct delta *delta, unsigned *changed);

#endif
