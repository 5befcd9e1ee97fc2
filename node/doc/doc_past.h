/* doc_past: what is left of an evaluation that is gone. A part of a document (doc.h).
 *
 * Somebody deletes it: then it is purged, which is the largest that a document can come to. It is
 * told to all nodes, and nothing that any of them still has can bring the evaluation back, whenever
 * it comes. Or a node lets it go by itself, since it is old: then the document says what its digest
 * was, so that the stores of those that still have it are equal to this one, and what the
 * evaluation adds to the totals. That is told only to who asks for the evaluation.
 *
 * A document that has a past takes nothing else in. */
#ifndef NODE_DOC_DOC_PAST_H
#define NODE_DOC_DOC_PAST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct delta;
struct doc;

#define DOC_PURGED        UINT64_MAX
#define DOC_PAST_TEXT_MAX (4u << 20) /* bytes */

/* The larger digest wins. */
struct doc_past {
    uint64_t digest; /* of the document when it was let go; DOC_PURGED */
    uint64_t created_ms;
    unsigned version;    /* doc_version() of what it was; of a purged one DOC_VERSION_PAST */
    const char *summary; /* the store's (node/store/entry.h); "" for nothing */
};

bool doc_is_purged(const struct doc *doc);

/* Says that nothing of the evaluation is here but its past. */
bool doc_is_gone(const struct doc *doc);

/* Says whether joining `delta` would replace an evaluation by the mere word that it has expired on
 * another node. `doc` may be NULL. Some third node may still have the result, so only a comparison
 * of stores joins such a delta, after it has asked them all. */
bool doc_would_expire(const struct doc *doc, const struct delta *delta);

/* Frees all but the past, which there must be. */
void doc_let_go(struct doc *self);

/* Fills `out` with what deletes an evaluation. Borrows static memory. */
void doc_purge(uint64_t id, struct delta *out);

/* For the files that join, write, read and copy documents. */
bool doc_has_past(const struct doc *doc, const struct doc_past *past);
void doc_join_past(struct doc *doc, const struct doc_past *past, unsigned *changed);

#endif
