/* doc_function: the result of one of the instructor's test functions in one project. The stored
 * result of a module (struct doc_rec) has a list of these, and node/score computes marks from them.
 * A parametrized function has several tests, which are also called cases. */
#ifndef NODE_DOC_DOC_FUNCTION_H
#define NODE_DOC_DOC_FUNCTION_H

#include "proto/base/credit.h"

#define DOC_FUNCTIONS_MAX 4096 /* functions in one module */
#define DOC_LATE_MAX      64   /* names of functions that timed out, in one module */

/* All tests that one project collected from one function of the instructor's. */
struct doc_function {
    uint64_t id;    /* a hash of its name without the module's path; at most ID_EVAL_MAX */
    uint32_t good;  /* the number of tests that passed */
    uint32_t bad;   /* the number that failed, had an error, or were removed by the project */
    uint32_t milli; /* the points that the function itself declares, times 1000; or 0 */

    /* The remaining members are zero in results that were stored without RULE_EXACT_WEIGHTS. */
    uint32_t rule;  /* the row of `doc_grading.points` that applies, from 1; 0: none */
    bool is_missed; /* the project could not collect the function, which counts as one bad test */
    /* In the model solution: a test failed, and earned no partial score. */
    bool fails;
    /* One DOC_CASE_… letter for each test, in byte order of their names. NULL if all tests are
     * good, all are bad, or none was collected. */
    const char *cases;
    /* The function's name. It is stored for control runs (the empty project and the model
     * solution), and where a warning or a check may need it. Otherwise it is NULL. */
    const char *name;
    /* If only some tests were skipped, this lists their parameters, such as "[1]\n". The list
     * may be truncated. */
    const char *skips;

    /* Partial credit and visibility. They are zero unless the tests are in the format of another
     * grader. */
    struct credit credit;
    /* In the model solution: the Python module whose absence made a test fail, or NULL. */
    const char *lacks;

    const char
        *error; /* the first line of the failure in `fails`, for the first few functions; or NULL */
    /* A test failed for a file that lies elsewhere in the project; or NULL. It has three lines: the
     * path as it was opened, the file's place, and a folder from which that path leads there or "".
     */
    const char *sought;
};

#define DOC_CASE_GOOD    '.'
#define DOC_CASE_BAD     'F'
#define DOC_CASE_SKIPPED 's'
#define DOC_CASE_XFAILED 'x'
#define DOC_CASES_MAX    65536 /* the longest `cases`, in letters */

#endif
