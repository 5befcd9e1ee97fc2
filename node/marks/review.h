/* review: the staff's manual changes to an evaluation: adjusted marks, points, and its name. Pure.
 *
 * A review is a document of facts (node/doc/doc_facts.h), so it is replicated and backed up like
 * an account. Its subject is an evaluation with all of its reruns (doc_origin()), or an assignment.
 *
 *   fact         value; "" after its removal
 *   mark/HASH    JSON: the adjustment of the project whose name has this hash
 *   criteria     JSON: the criteria (criteria.h)
 *   points/HASH/HASH   JSON: the points and the comment of one project for one criterion (points.h)
 *   name         the name that replaces the request's
 *   local/ID     how many tests of this evaluation ran on the machine of `pytest --mesh`
 *
 * Revisions are wall times in ms, so the later of two concurrent changes wins. A `review` argument
 * may be NULL: nothing has been changed. */
#ifndef NODE_MARKS_REVIEW_H
#define NODE_MARKS_REVIEW_H

#include "node/doc/review_id.h"
#include "node/score/summary.h"
#include "proto/base/json.h"

#define REVIEW_COMMENT_MAX 2000 /* bytes */

/* Says whether review_apply() makes the warnings of this kind. */
bool review_owns_warning(const char *kind);

/* ---- one adjustment -------------------------------------------------------------------------- */

struct adjustment {
    uint32_t mark_e5; /* in 1/100,000 of a mark out of `scale`, as is `nota_e5` */
    uint32_t scale;
    bool has_nota; /* the project had an automatic mark at that time */
    uint32_t nota_e5;
    uint64_t at_ms; /* wall clock */
    char *comment;  /* owned; students read it */
    char *by;       /* the user's name, owned; NULL for an anonymous request */
};

void adjustment_fini(struct adjustment *self);
#define owned_adjustment __attribute__((cleanup(adjustment_fini))) struct adjustment

/* Parses a request, {"mark": 15.5, "comment": "…"}, about a project that has no adjustment applied.
 * `by` may be NULL. Call adjustment_fini() even on failure. Errors: ERR_UNPROCESSABLE
 * bad-adjustment. */
int adjustment_read(struct adjustment *out, const json_t *request,
                    const struct summary_project *project, const char *by,
                    struct err *err) ERR_CHECKED;

/* Whether the automatic mark, which must be final, differs from the one that was adjusted. */
bool adjustment_is_outdated(const struct adjustment *self, bool has_nota, uint32_t nota_e5);

/* Adds the fields "mark" and "adjustment" to an open object. */
void adjustment_put(const struct adjustment *self, bool is_outdated, bool is_student,
                    struct json_out *out);

/* ---- reading a review ------------------------------------------------------------------------ */

/* Returns a fact's JSON value (owned), and sets the wall time of its change. Returns NULL, with the
 * time 0, if the fact is missing or removed. */
json_t *review_read_fact(const struct doc *review, const char *key, uint64_t *at_ms);

/* Says whether the project with this review_project_id() has an adjustment. */
bool review_has_mark(const struct doc *review, uint64_t project_id);

/* Returns the number of projects that have an adjustment. */
size_t review_count_marks(const struct doc *review);

/* Finds a project's adjustment, and converts it to `scale`. Returns false if there is none. Call
 * adjustment_fini() in both cases. */
bool review_find(const struct doc *review, const char *project, uint32_t scale,
                 struct adjustment *out);

/* Returns the new name, borrowed from `review`, or else `name`. */
const char *review_name(const struct doc *review, const char *name);

/* Returns the number of tests that the caller of an evaluation has run itself, at least `known`. */
uint64_t review_handed_back(const struct doc *review, uint64_t eval, uint64_t known);

/* The adjustments and points that a summary borrows. */
struct review {
    struct criteria *criteria;      /* or NULL */
    struct adjustment *adjustments; /* one for each project */
    struct points **points;         /* likewise, for points_free() */
    size_t count;
};

/* Gives `summary` its name, adjustments, criteria and points, and the warnings about them. The
 * summary then borrows from `review` and from `out` (review_fini). */
void review_apply(struct review *out, const struct doc *review, struct summary *summary);
void review_fini(struct review *self); /* a zeroed one is fine */

/* ---- changing a review ----------------------------------------------------------------------- */

/* The facts (keys with a value and a revision) that the caller must store. Starts as zeros. */
struct review_change {
    struct doc_fact *facts; /* owned, with their texts */
    size_t count, capacity;
};

void review_change_fini(struct review_change *self);
#define owned_review_change __attribute__((cleanup(review_change_fini))) struct review_change

/* Adds a copy of a fact that supersedes that of `review`. The value "" removes it. */
void review_add_fact(const struct doc *review, const char *key, const char *value, uint64_t now_ms,
                     struct review_change *out);

/* These add facts to `out` that supersede those of `review`. A NULL `adjustment` removes the
 * project's adjustment, and review_erase() removes all facts. */
void review_adjust(const struct doc *review, const char *project,
                   const struct adjustment *adjustment, uint64_t now_ms, struct review_change *out);
void review_rename(const struct doc *review, const char *name, uint64_t now_ms,
                   struct review_change *out);
void review_hand_back(const struct doc *review, uint64_t eval, uint64_t tests, uint64_t now_ms,
                      struct review_change *out);
void review_erase(const struct doc *review, uint64_t now_ms, struct review_change *out);

#endif
