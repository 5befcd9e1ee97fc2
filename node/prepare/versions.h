/* versions: compares the packages that a preparation has installed with the sets of versions of its
 * evaluation (node/doc/doc_set.h). Pure. */
#ifndef NODE_PREPARE_VERSIONS_H
#define NODE_PREPARE_VERSIONS_H

#include "node/doc/doc.h"
#include "runner/env/describe.h"

/* The sets of versions that a plan depends on. Start with zeros; the texts are borrowed. */
struct versions_basis {
    struct doc_use uses[DOC_USES_MAX];
    size_t use_count;
    /* for the instructor's tests, their two `prepared.bases`, and the project's own tests */
    struct doc_set proposed[4];
    size_t proposed_count;
    bool is_outdated; /* a set contradicts the preparation, which must begin again */
    bool lacks_room;  /* the document takes no further sets, so the plan stays unbound */
};

/* Returns `doc_set.list`, which is the same on all nodes. `extended` are the versions of the
 * instructor's list, if `list` extends that. It and `as_of` may be NULL. */
uint64_t versions_name_list(const struct describe_list *list, const char *extended, unsigned python,
                            const char *as_of, bool needs_all);

/* Returns the `doc_set.list` of an installation that follows from the list `base` and from `text`.
 */
uint64_t versions_name_step(uint64_t base, const char *text);

/* Says whether both lack the same packages, and have the same versions of their common ones. */
bool versions_agree(const struct doc_set *a, const struct doc_set *b);

/* Says whether `before` lacks every line that `set` lacks. */
bool versions_lacks_no_more(const struct doc_set *set, const struct doc_set *before);

/* Adds the outcome of an installation. Its `versions` are NULL if it has failed, and its id is
 * ignored. Successful ones must come first. */
void versions_add(struct versions_basis *self, const struct doc *doc, struct doc_set outcome);

/* Says whether the plan has another set for one of the same lists. */
bool versions_replace(const struct versions_basis *self, const struct doc_plan *plan);

/* Says whether a preparation on this basis may run the plan's modules. */
bool versions_fit(const struct versions_basis *self, const struct doc_plan *plan);

#endif
