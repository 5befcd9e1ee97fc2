/* doc_function: the results of the instructor's test functions in one project. Part of a record
 * (doc.h). */
#ifndef NODE_DOC_DOC_FUNCTION_H
#define NODE_DOC_DOC_FUNCTION_H

#include "proto/base/credit.h"

#define DOC_FUNCTIONS_MAX 4096 /* of one module */
#define DOC_LATE_MAX      64   /* names of functions that were over their time, of one module */

/* All tests that one project collected from one function of the instructor's. */
struct doc_function {
    uint64_t id;    /* of its name behind the module's path, at most ID_EVAL_MAX */
    uint32_t good;  /* passed */
    uint32_t bad;   /* failed, in error, removed by the project */
    uint32_t milli; /* its own points times 1000; 0: none */

    /* The rest is zero without `doc_grading.seed`. */
    uint32_t rule;     /* the row of `doc_grading.points` that applies, from 1; 0: none */
    bool is_missed;    /* the project could not collect it, which is one bad test */
    const char *cases; /* a letter of DOC_CASE_… for each test, in byte order of their names; NULL
                          if all are good, or all are bad, or none was collected */
    const char *name;  /* in a control, and where a warning or a check may need it; else NULL */
    const char
        *skips; /* if only some tests are skipped: their parameters, "[1]\n" each; may be cut */

    struct credit credit; /* zero in an evaluation without a format */
    /* In the solution: the module for lack of which a test failed; or NULL. Needs
     * `doc_grading.has_evidence`. */
    const char *lacks;
};

#define DOC_CASE_GOOD    '.'
#define DOC_CASE_BAD     'F'
#define DOC_CASE_SKIPPED 's'
#define DOC_CASE_XFAILED 'x'
#define DOC_CASES_MAX    65536 /* letters of one function */

#endif
