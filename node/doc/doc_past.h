/* doc_past: the tombstone that remains of a removed evaluation. There are two kinds.
 *
 * When a user deletes an evaluation, it is "purged". That tombstone wins over every other state of
 * the document and is sent to all nodes, so no late update can bring the evaluation back.
 *
 * When a node removes an old evaluation by itself, it has "expired". That tombstone keeps the
 * document's digest, so that this store still compares equal to stores that have the evaluation. It
 * also keeps the evaluation's share of the statistics. It is sent only to nodes that ask for the
 * evaluation.
 *
 * A document with a tombstone ignores all updates except a tombstone that wins over its own. */
#ifndef NODE_DOC_DOC_PAST_H
#define NODE_DOC_DOC_PAST_H

#include <stddef.h>
#include <stdint.h>

struct delta;
struct doc;

#define DOC_PURGED        UINT64_MAX
#define DOC_PAST_TEXT_MAX (4u << 20) /* bytes */

/* Of two tombstones, the one with the larger digest wins. */
struct doc_past {
    uint64_t digest; /* the document's digest when it expired, or DOC_PURGED */
    uint64_t created_ms;
    unsigned version;    /* unused: a stored key, which is 0 in new tombstones */
    const char *summary; /* the store's encoded summary of the evaluation, or "" */
};

bool doc_is_purged(const struct doc *doc);

/* Says whether only the tombstone is left on this node, without the final result. */
bool doc_is_gone(const struct doc *doc);

/* Says whether `delta` reports the expiry of an evaluation that is unfinished or unknown (`doc` is
 * NULL) here. A third node may still have the result. So only the synchronization of stores merges
 * such a delta, after it has asked all nodes. */
bool doc_would_expire(const struct doc *doc, const struct delta *delta);

/* Frees all content of a document except its tombstone, which must exist. The digest stays. */
void doc_drop_content(struct doc *self);

/* Fills `out` with the delta that deletes the evaluation `id`. It need not be freed. */
void doc_purge(uint64_t id, struct delta *out);

/* The parts of doc_has() and doc_apply() that handle tombstones. Joining copies a tombstone that
 * wins, and then sets DOC_CHANGED_PAST in `changed`. */
bool doc_has_past(const struct doc *doc, const struct doc_past *past);
void doc_join_past(struct doc *doc, const struct doc_past *past, unsigned *changed);

#endif
