/* explain: what a failure means to the student: where in their own code it happened, what the test
 * expected and what it got. Pure.
 *
 * It is read from pytest's words: "assert 5 == 6" with the test's line above it, and the places
 * that a traceback names. What fits no known form is left as it is. */
#ifndef NODE_MARKS_EXPLAIN_H
#define NODE_MARKS_EXPLAIN_H

#include "node/doc/doc_grading.h"

#include <stdbool.h>
#include <stddef.h>

/* Bytes of one of the texts; not terminated. `at` NULL: there is none. */
struct words {
    const char *at;
    size_t len;
};

struct explained {
    struct words place;    /* "calc.py:11", the last place in the student's own code */
    struct words line;     /* the code there */
    struct words check;    /* the test's line that failed */
    struct words expected; /* both or none */
    struct words got;
};

/* `message` and `longrepr` are those of a test in the module at `module`, NULL for none. What was
 * sent along (`grading`) is not the student's. Borrows from both. */
void explain(const char *message, const char *longrepr, const char *module,
             const struct doc_grading *grading, struct explained *out);

struct explain_place {
    struct words path; /* in the project */
    uint32_t line;     /* from 1; in a notebook, of the cell */
    uint32_t cell;     /* of a notebook, from 1; else 0 */
};

/* Finds the last place in the student's own files that `longrepr` names, also that of a syntax
 * error. `module` is "" if it is the student's. Borrows from `longrepr`. */
bool explain_place(const char *longrepr, const char *module, const struct doc_grading *grading,
                   struct explain_place *out);

#endif
