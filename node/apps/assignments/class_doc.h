/* class_doc: combines the counted attempts of an assignment into the document of one evaluation, so
 * that every report of an evaluation works for a class. A student without a counted attempt appears
 * only if the mark was adjusted. The document has the assignment's id, and is never stored. Pure.
 *
 * A draft is made from the ledger (the table of attempts), and borrows nothing. The documents that
 * it names are then added one at a time, which may happen in another thread. The last is the
 * "check", the evaluation that holds the assignment's tests. */
#ifndef NODE_APPS_ASSIGNMENTS_CLASS_DOC_H
#define NODE_APPS_ASSIGNMENTS_CLASS_DOC_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"

struct class_draft {
    uint64_t signature; /* equal drafts give equal documents */
    uint64_t *sources;  /* the ids of the evaluations to add; 0 for a student without one */
    size_t source_count;
    size_t added;

    /* private */
    struct arena *arena;
    struct doc *doc;
    struct doc_req req;
    struct doc_project *projects;
    bool *has_results;
    bool has_controls;
};

/* `check_digest` is the digest of the check's document. `review` has the adjusted marks, and may be
 * NULL. A student whose counted attempt is lost has no mark, unless it was adjusted. */
void class_draft_init(struct class_draft *out, const struct ledger *ledger,
                      const struct doc *review, uint64_t check_digest, struct gap_causes causes);
void class_draft_fini(struct class_draft *self);

/* Adds the document with the id `sources[added]`; pass NULL if that id is 0. Returns false if `doc`
 * is missing or is not of the expected kind. */
bool class_draft_add(struct class_draft *self, const struct doc *doc);

/* After the last source: returns the document, owned. It is final if no attempt in it waits. */
struct doc *class_draft_finish(struct class_draft *self);

#endif
