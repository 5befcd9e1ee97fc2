/* verdict_function: groups the results of an instructor's test module by test function, the unit
 * that carries points. A parametrised function has several tests. It is part of the verdict, which
 * collects a module's results. No I/O. */
#ifndef RUNNER_JOB_VERDICT_FUNCTION_H
#define RUNNER_JOB_VERDICT_FUNCTION_H

#include "runner/job/engine.h"

#include <stddef.h>

#define VERDICT_FUNCTIONS_MAX 4096 /* per module; with more there is no mark */

struct verdict_function {
    struct job_function sum; /* its totals; must be first, because lookups read its id there */
    char *name;              /* owned; the test id without the module's path and the parameters */
    struct buf cases, skips; /* a letter per test; a line of parameters per skip or xfail */
    bool has_tests;          /* at least one of its tests was collected */
};

/* Registers a function that the harness has found in the module's source. */
void verdict_list(struct verdict *self, const struct record *record);

/* Scores how specifically a rule for points matches the function `name`. Returns 0 for no match. */
unsigned verdict_points_fit(const struct job_points *points, const char *module, const char *name);

/* Adds a test in error for each registered function of which no test was collected, unless the
 * instructor's own code skipped it. `why` is the reason for an early end of the module, or "".
 * `output` is its last output, or NULL. */
void verdict_miss_functions(struct verdict *self, const char *why, const char *output);

/* Computes the totals of each function into `self->sums`. May be called repeatedly. */
void verdict_sum_functions(struct verdict *self);

void verdict_drop_functions(struct verdict *self);

#endif
