/* weights: decides what each of the instructor's test functions is worth, and how much of that a
 * project has earned. Marks, warnings and feedback are computed from it. Does no I/O.
 *
 * A function has one test for each set of parameters. Its number of tests is taken from the
 * reference: the model solution, or without one the median of the projects that could collect it. A
 * test that the reference skips (without a solution: that every project skips) is excused, and
 * counts for nobody. Any other skipped test has failed. The controls are the runs on an empty
 * project and on the solution.
 *
 * A function is worth its points, or else one point for each test that counts. A module's points
 * are shared by its functions that have none of their own. Points come from a rule in testmesh.ini,
 * else from a rule of the format (the files of another grader, such as Gradescope), else from the
 * credit that the tests report as they run. A function with a rule earns the rule's points times
 * its tests' share of their own points.
 *
 * Without a rule, or with a format's rule of 0, reported points are pooled: a project earns the sum
 * of its scores, whichever tests it has. The pool's maximum is the format's rule for the module,
 * else the solution's points, else the most points reported for any project, else the solution's
 * score. Points for the module in testmesh.ini scale all of a format's points in proportion.
 *
 * In an assignment without a solution, a function without points is worth one point, and every
 * skipped test has failed. Without a solution, a skipped test has also failed if it has a format's
 * rule and belongs to a complete run, whose modules share one process.
 *
 * Without RULE_EXACT_WEIGHTS, the median includes projects that could not collect the function.
 * Without RULE_FAILING_SKIPS, a project's skipped tests do not count for it. */
#ifndef NODE_SCORE_WEIGHTS_H
#define NODE_SCORE_WEIGHTS_H

#include "node/score/summary.h"

/* Every worth is counted in units of 1/WEIGHTS_POINT of a point. */
#define WEIGHTS_POINT ((uint64_t)CREDIT_POINT)

/* The name of a format's rule for all modules together. If its points are 0, only a run reveals
 * them. */
#define WEIGHTS_ALL "the assignment"

/* The result of one function in the project or control with index `p`. `rec` is the result of its
 * module. */
struct weights_row {
    uint32_t module; /* index in grading->modules */
    uint32_t p;
    const struct doc_function *result;
    const struct doc_rec *rec;
};

/* Where a function's points come from; each overrides those before it. */
enum weights_source { WEIGHTS_BY_TESTS, WEIGHTS_BY_POOL, WEIGHTS_BY_FORMAT, WEIGHTS_BY_SETTINGS };

struct weights_function {
    uint32_t module;
    uint64_t id;
    const char *name;               /* NULL if no record has it */
    const struct weights_row *rows; /* the students' rows, sorted by project */
    size_t row_count;
    const struct weights_row *controls[DOC_CONTROLS]; /* NULL where a control lacks it */
    uint32_t collected; /* the number of its tests in the reference; 0 if unknown */
    uint32_t tests;     /* how many of those count; 1 if the reference could not collect it */
    /* If only some tests are excused, `excused` has a flag for each of the `collected` tests, and
     * `sample` is a row with that many tests. Otherwise both are NULL. */
    const struct weights_row *sample;
    bool *excused;
    uint32_t rule; /* the entry of `grading->points` that applies, from 1; 0 for none */
    bool is_extra;
    enum weights_source source;
    uint64_t worth; /* in a pool it is only for display */
};

/* Returns the length of `function->rows` including the controls' rows, which follow the
 * students'. */
static inline size_t weights_rows_with_controls(const struct weights_function *function)
{
    return function->row_count + (function->controls[DOC_CONTROL_EMPTY] != NULL) +
           (function->controls[DOC_CONTROL_SOLUTION] != NULL);
}

struct weights_module {
    size_t first, count; /* the module's range in `weights.functions` */
    uint64_t worth;      /* the sum over its functions, without extra credit */
    /* None of its functions is known, although it may have some: its tests count as each project
     * reports them, for `worth` if that is not 0. */
    bool is_unknown;
    bool has_pool;
    bool has_pool_scores; /* some project has earned points in the pool */
    /* `pool_points` reported points are worth `pool_worth`. If both are 0, points are not
     * scaled. */
    uint64_t pool_points, pool_worth;
    /* The project that sets the pool's maximum, if projects disagree on it; otherwise NULL. */
    const struct summary_project *pool_setter;
};

struct weights {
    const struct summary *summary;
    const struct doc_grading *grading;
    struct weights_row *rows;
    struct weights_function *functions; /* in order of (module, id) */
    size_t function_count;
    struct weights_module *modules; /* one for each of grading->modules */
    uint64_t maximum; /* the points of WEIGHTS_ALL, which replace the modules' sum; or 0 */
};

/* Computes the weights from `summary`, whose grading must not be NULL. `out` borrows from the
 * summary; free it with weights_fini(). */
void weights_init(struct weights *out, const struct summary *summary);
void weights_fini(struct weights *self);
#define owned_weights __attribute__((cleanup(weights_fini))) struct weights

/* The tests of a function that count in one row, and how many passed. Under the first rules `tests`
 * may be 0, and the function then does not count for that project. */
struct weights_share {
    uint64_t good, tests;
    uint64_t skipped; /* included in `tests`, where they count as failed */
};

struct weights_share weights_share(const struct weights *self,
                                   const struct weights_function *function,
                                   const struct weights_row *row);

/* Converts points that a row's tests reported into worth. weights_has_credit() must be true. */
int64_t weights_convert(const struct weights *self, const struct weights_function *function,
                        const struct weights_row *row, int64_t points);

/* Returns whether reported points decide what a row earns. Otherwise its share of passed tests
 * does. */
bool weights_has_credit(const struct weights_function *function, const struct weights_row *row);

/* The worth that a row has earned; with credit it may be negative, or more than the function's. */
int64_t weights_earned(const struct weights *self, const struct weights_function *function,
                       const struct weights_row *row);

/* Returns whether tests report their points as they run, and neither a rule nor a solution gives
 * the maximum. */
bool weights_lack_maximum(const struct weights *self);

/* These look up a function, and a student's row of a function. They return a borrowed pointer, or
 * NULL. */
const struct weights_function *weights_find(const struct weights *self, uint32_t module,
                                            uint64_t id);
const struct weights_row *weights_row_of(const struct weights_function *function, uint32_t p);

/* Appends the parameters of the excused tests, "[2-3]" and a newline each, as far as known. */
void weights_put_excused(const struct weights_function *function, struct buf *out);

#endif
