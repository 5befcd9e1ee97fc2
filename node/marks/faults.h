/* faults: groups the equal failures in a matrix of projects and tests, so that a report can show
 * the common mistakes of a class. Pure.
 *
 * A fault is a set of projects in which a test fails with the same message. Tests that fail in the
 * same projects share a fault if they belong to one function, or have the same message, as after a
 * failed import. The faults with the most projects come first. */
#ifndef NODE_MARKS_FAULTS_H
#define NODE_MARKS_FAULTS_H

#include "node/marks/matrix.h"

struct fault {
    const char *message; /* of its first test; NULL for none */
    char letter;         /* the outcome of its first test: 'F' or 'E' */
    uint32_t *tests;     /* columns of the matrix */
    size_t test_count;
    size_t test_capacity;
    uint32_t *projects;
    size_t project_count;
};

struct faults {
    struct fault *items;
    size_t count;
    size_t capacity;
};

/* Borrows from the matrix. */
void faults_init(struct faults *out, const struct matrix *matrix);
void faults_fini(struct faults *self);
#define owned_faults __attribute__((cleanup(faults_fini))) struct faults

#endif
