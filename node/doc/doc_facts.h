/* doc_facts: what a document says beside evaluations: small values under keys. Parts of a document
 * (doc.h).
 *
 * Each fact is a register of its own: the larger (rev, digest) wins, so that facts merge in any
 * order. Who changes one writes the next revision. A document with facts has no request, and one
 * with a request has no facts: joining the one to the other is refused. So it is no evaluation:
 * nobody leads or seals it, and it stays open for ever. node/apps/accounts/ has what the facts
 * mean. */
#ifndef NODE_DOC_DOC_FACTS_H
#define NODE_DOC_DOC_FACTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct doc;

#define DOC_FACTS_MAX      1024        /* of one delta */
#define DOC_FACT_KEY_MAX   255         /* bytes */
#define DOC_FACT_VALUE_MAX (512 << 10) /* bytes */

struct doc_fact {
    const char *key;
    uint64_t rev;      /* from 1 */
    const char *value; /* text; "" where the revision says it all */
    uint64_t dig;      /* doc_apply() computes it; a caller leaves it 0 */
};

/* Returns the fact under a key, borrowed until the next doc_apply(); NULL for none. */
const struct doc_fact *doc_fact(const struct doc *doc, const char *key);

/* Returns the first fact whose key is larger than `key` in byte order, borrowed likewise; NULL
 * behind the last. "" gives the first of all. */
const struct doc_fact *doc_fact_after(const struct doc *doc, const char *key);

/* The revision that a change of the fact needs. */
uint64_t doc_fact_next(const struct doc *doc, const char *key);

/* Returns a document (doc_free) that has the facts of `doc`, which may be NULL, joined with
 * `facts`. The result borrows from `doc` until its next doc_apply(). */
struct doc *doc_with_facts(const struct doc *doc, uint64_t id, const struct doc_fact *facts,
                           size_t count);

/* For the files that join, write, read and copy documents. */
void doc_join_facts(struct doc *doc, const struct doc_fact *facts, size_t count, unsigned *changed);
bool doc_has_fact(const struct doc *doc, const struct doc_fact *fact);
void doc_free_facts(struct doc *doc);

#endif
