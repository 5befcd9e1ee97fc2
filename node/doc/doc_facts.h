/* doc_facts: a replicated key-value map inside a document. Accounts and other data that is not an
 * evaluation are stored as such facts, and so are replicated by the same code as evaluations.
 *
 * Each key is merged separately: the fact with the larger (revision, digest) wins, so updates may
 * arrive in any order. To change a fact, write it with the next revision. A document has either
 * facts or an evaluation's request, and doc_apply() refuses to mix them. A document with facts has
 * no leader and never becomes final. */
#ifndef NODE_DOC_DOC_FACTS_H
#define NODE_DOC_DOC_FACTS_H

#include <stddef.h>
#include <stdint.h>

struct doc;

#define DOC_FACTS_MAX      1024        /* facts in one delta */
#define DOC_FACT_KEY_MAX   255         /* bytes */
#define DOC_FACT_VALUE_MAX (512 << 10) /* bytes */

struct doc_fact {
    const char *key;
    uint64_t rev;      /* the revision, counted from 1 */
    const char *value; /* "" if the revision alone carries the information */
    uint64_t dig;      /* the digest: doc_apply() computes it, and a caller leaves it 0 */
};

/* Returns the fact with this key, or NULL. It is borrowed until the next doc_apply(). */
const struct doc_fact *doc_fact(const struct doc *doc, const char *key);

/* Returns the first fact whose key follows `key` in byte order, or NULL after the last one. Pass ""
 * to start an iteration. The fact is borrowed until the next doc_apply(). */
const struct doc_fact *doc_fact_after(const struct doc *doc, const char *key);

/* Returns the revision that the next change of a fact must have, which is 1 for a new key. */
uint64_t doc_fact_next_revision(const struct doc *doc, const char *key);

/* Previews a change: returns a new document with the facts of `doc`, which may be NULL, merged with
 * `facts`. Free it with doc_free(). It borrows from `doc`, and is valid until `doc` changes. */
struct doc *doc_with_facts(const struct doc *doc, uint64_t id, const struct doc_fact *facts,
                           size_t count);

/* The parts of doc_apply(), doc_has() and doc_free() that handle facts. Joining copies the facts
 * that win, and then sets DOC_CHANGED_FACT in `changed`. */
void doc_join_facts(struct doc *doc, const struct doc_fact *facts, size_t count, unsigned *changed);
bool doc_has_fact(const struct doc *doc, const struct doc_fact *fact);
void doc_free_facts(struct doc *doc);

#endif
