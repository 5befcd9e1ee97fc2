/* scores: computes the points of a single test and its share of the project's mark, for reports
 * that show the cost of each failure. Pure. */
#ifndef NODE_MARKS_SCORES_H
#define NODE_MARKS_SCORES_H

#include "node/score/weights.h"
#include "proto/base/json.h"

struct scores {
    const struct summary *summary; /* borrowed */
    struct weights weights;        /* zero without the instructor's tests */
};

/* Borrows `summary`. `grading` describes the instructor's tests, and is NULL without any. */
void scores_init(struct scores *out, const struct summary *summary,
                 const struct doc_grading *grading);
void scores_fini(struct scores *self);

/* Says whether a skipped test of this module can count as failed; scores_of() says whether it does.
 */
bool scores_counts_skips(const struct scores *self, const struct summary_module *module);

/* A test's points after the weights of testmesh.ini. One point is CREDIT_POINT units. */
struct score {
    int64_t points;  /* 0 for a test that does not count */
    int64_t earned;  /* may be more, or negative */
    bool is_partial; /* `earned` does not follow from the outcome */
};

/* Returns the score of `test`, which is a node id, or the module's path for a failure of the whole
 * module. `reported` is the credit in its stored record, and `letter` pytest's letter for its
 * outcome. */
struct score scores_of(const struct scores *self, const struct summary_module *module,
                       const char *test, const struct credit *reported, char letter);

/* The same for a stored record. */
struct score scores_of_record(const struct scores *self, const struct summary_module *module,
                              const json_t *record);

/* Converts points in a module's project to 1/100,000 of a mark at the evaluation's scale. With
 * criteria, that is their effect on the total. */
int64_t scores_to_mark(const struct scores *self, const struct summary_module *module,
                       int64_t points);

/* Appends "3 of 5 points", or "-2 points" for a test without points. */
void score_put(struct score score, struct buf *to);

/* Adds the fields "points" and "earned" to an open object. */
void score_put_fields(struct score score, struct json_out *out);

#endif
