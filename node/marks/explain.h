/* explain: extracts from a failure the facts that help a student: its location in the student's own
 * code, the expected value and the actual one. Feedback and the details of a test use it. Pure.
 *
 * It parses pytest's text: "assert 5 == 6" with the test's line above it, and the locations in the
 * traceback. A fact whose text has no known form stays unset. */
#ifndef NODE_MARKS_EXPLAIN_H
#define NODE_MARKS_EXPLAIN_H

#include "node/doc/doc_grading.h"

#include <stddef.h>

/* A part of the message or traceback, without a terminating zero. `at` is NULL if it is unset. */
struct text_span {
    const char *at;
    size_t len;
};

struct explanation {
    struct text_span place;    /* "calc.py:11", the last place in the student's own code */
    struct text_span line;     /* the code there */
    struct text_span check;    /* the test's line that failed */
    struct text_span expected; /* `expected` and `got` are set together */
    struct text_span got;
};

/* Parses the `message` and the traceback `longrepr` of a test in the file `module`. Either text may
 * be NULL, and `out` points into both. The module and the instructor's files, which `grading`
 * lists, do not count as the student's code. */
void explain(const char *message, const char *longrepr, const char *module,
             const struct doc_grading *grading, struct explanation *out);

struct explain_place {
    struct text_span path; /* in the project */
    uint32_t line;         /* from 1; in a notebook, of the cell */
    uint32_t cell;         /* of a notebook, from 1; else 0 */
};

/* Finds the last place in the student's own files that `longrepr` names, also that of a syntax
 * error. `module` is "" if it is the student's. Borrows from `longrepr`. */
bool explain_place(const char *longrepr, const char *module, const struct doc_grading *grading,
                   struct explain_place *out);

#endif
