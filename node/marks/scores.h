/* scores: how much of a project's mark each of its tests makes. Pure. */
#ifndef NODE_MARKS_SCORES_H
#define NODE_MARKS_SCORES_H

#include "node/score/weights.h"
#include "proto/base/json.h"

struct scores {
    const struct summary *summary; /* borrowed */
    struct weights weights;        /* zero without the instructor's tests */
};

void scores_init(struct scores *out, const struct summary *summary,
                 const struct doc_grading *grading);
void scores_fini(struct scores *self);

/* Says whether a skipped test of this module can count as failed; scores_of() says whether it does.
 */
bool scores_counts_skips(const struct scores *self, const struct summary_module *module);

/* Points as they count, after testmesh.ini; in the unit of credit.h. */
struct score {
    int64_t points;  /* 0 for a test that does not count */
    int64_t earned;  /* may be more, or negative */
    bool is_partial; /* `earned` does not follow from the outcome */
};

/* `test` is a node id, or the module's path for what it said of no test. `reported` is from its
 * record (told.h), and `letter` its outcome (cells.h). */
struct score scores_of(const struct scores *self, const struct summary_module *module,
                       const char *test, const struct credit *reported, char letter);

/* The same for a stored record. */
struct score scores_of_record(const struct scores *self, const struct summary_module *module,
                              const json_t *record);

/* Converts points in a module's project to 1/100,000 of a mark at the evaluation's scale. */
int64_t scores_to_mark(const struct scores *self, const struct summary_module *module,
                       int64_t points);

/* Appends "3 of 5 points", or "-2 points" for a test without points. */
void score_put(struct score score, struct buf *to);

/* Adds the fields "points" and "earned" to an open object. */
void score_put_fields(struct score score, struct json_out *out);

#endif
