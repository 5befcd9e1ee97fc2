/* weights: what each test function of the instructor's is worth, and how much of it a project
 * earned. Pure.
 *
 * A function is worth its points, else as many points as it has tests that count. A module's points
 * are shared by its functions that have none of their own. The reference for a function's tests is
 * the solution; without one, the median of the projects that could collect it. A test that the
 * reference skips (without a solution: that every project skips) counts for nobody. Any other
 * skipped test has failed.
 *
 * Points come from testmesh.ini, else from a format's rows, else from the tests as they run
 * (credit.h). A function with a row earns the row's points times its tests' share of their own
 * points. Without a row, or with a format's row of 0, told points are pooled: a project earns the
 * sum of its scores, whichever tests it has. The pool's maximum is the format's row for the module,
 * else the solution's points, else the most points that any project was told, else the solution's
 * score. Points for the module in testmesh.ini scale all that a format says in proportion.
 *
 * In an assignment without a solution, a function without points is worth one point, and every
 * skipped test has failed. Without a solution, so has one with a format's row in a complete run.
 *
 * Evaluations without `doc_grading.seed` keep the first rules: the median includes projects that
 * could not collect the function, and a project's skipped tests do not count for that project. */
#ifndef NODE_SCORE_WEIGHTS_H
#define NODE_SCORE_WEIGHTS_H

#include "node/score/summary.h"

#define WEIGHTS_POINT                                                                              \
    ((uint64_t)CREDIT_POINT) /* the unit of every worth is 1/WEIGHTS_POINT point */

/* A format's row of points for all modules together. With 0, only a run tells the points. */
#define WEIGHTS_ALL "the assignment"

/* One function in one project or control. */
struct weights_row {
    uint32_t module; /* index in grading->modules */
    uint32_t p;
    const struct doc_function *of;
    const struct doc_rec *rec;
};

/* Where a function's points come from; each overrides those before it. */
enum weights_source { WEIGHTS_BY_TESTS, WEIGHTS_BY_POOL, WEIGHTS_BY_FORMAT, WEIGHTS_BY_SETTINGS };

struct weights_function {
    uint32_t module;
    uint64_t id;
    const char *name;               /* NULL if no record has it */
    const struct weights_row *rows; /* of the students, in order of p */
    size_t row_count;
    const struct weights_row *controls[DOC_CONTROLS]; /* NULL where a control lacks it */
    uint32_t collected; /* its tests in the reference; 0: the reference could not tell */
    uint32_t tests;     /* of them those that count; 1 if the reference could not collect it */
    /* If only some tests count: a row of the reference's size, and for each of its tests whether it
     * is excused. Else NULL. */
    const struct weights_row *sample;
    bool *excused;
    uint32_t rule; /* as in struct doc_function */
    bool is_extra;
    enum weights_source source;
    uint64_t worth; /* in a pool it is only for display */
};

/* The rows of the controls follow those of the students. */
static inline size_t weights_rows_with_controls(const struct weights_function *function)
{
    return function->row_count + (function->controls[DOC_CONTROL_EMPTY] != NULL) +
           (function->controls[DOC_CONTROL_SOLUTION] != NULL);
}

struct weights_module {
    size_t first, count; /* its functions */
    uint64_t worth;      /* of them all, without extra credit */
    /* None of its functions is known, although it may have some: its tests count as each project
     * reports them, for `worth` if that is not 0. */
    bool is_unknown;
    bool has_pool;
    bool has_pool_scores; /* a project has earned something in it */
    /* `pool_points` told points are worth `pool_worth`. If both are 0, a point is worth a point. */
    uint64_t pool_points, pool_worth;
    const struct summary_project *pool_setter; /* if projects disagree on the maximum; else NULL */
};

struct weights {
    const struct summary *summary;
    const struct doc_grading *grading;
    struct weights_row *rows;
    struct weights_function *functions; /* in order of (module, id) */
    size_t function_count;
    struct weights_module *modules; /* one for each of grading->modules */
    uint64_t maximum; /* of WEIGHTS_ALL: replaces the sum of the modules' worths; else 0 */
};

/* Fills `out` (weights_fini) from the modules of `summary`, whose grading must not be NULL. Borrows
 * from the summary. */
void weights_init(struct weights *out, const struct summary *summary);
void weights_fini(struct weights *self);
#define owned_weights __attribute__((cleanup(weights_fini))) struct weights

/* The tests of a function that count in one row. None (first rules only): the function does not
 * count for that project. */
struct weights_share {
    uint64_t good, tests;
    uint64_t skipped; /* of `tests`: they have failed */
};

struct weights_share weights_share(const struct weights *self,
                                   const struct weights_function *function,
                                   const struct weights_row *row);

/* Converts points that were told in a row to worth; for WEIGHTS_BY_POOL, or a row with points. */
int64_t weights_convert(const struct weights *self, const struct weights_function *function,
                        const struct weights_row *row, int64_t points);

/* Whether a row's credit decides what it earns. Otherwise its share of good tests does. */
bool weights_has_credit(const struct weights_function *function, const struct weights_row *row);

/* The worth that a row has earned; with credit it may be negative, or more than the function's. */
int64_t weights_earned(const struct weights *self, const struct weights_function *function,
                       const struct weights_row *row);

/* Whether tests state their points as they run, and neither a row nor a solution gives the sum. */
bool weights_lack_maximum(const struct weights *self);

/* These return borrowed, NULL where there is none. */
const struct weights_function *weights_find(const struct weights *self, uint32_t module,
                                            uint64_t id);
const struct weights_row *weights_row_of(const struct weights_function *function, uint32_t p);

/* Appends the parameters of the excused tests, "[2-3]" and a newline each, as far as known. */
void weights_put_excused(const struct weights_function *function, struct buf *out);

#endif
