/* grid: the outcome of every test in every project, with one letter for each. This module parses
 * the response of GET /evaluation/<id>/matrix and formats it, for `testmesh matrix`, `testmesh
 * diff` and the report after a run. Does no I/O. */
#ifndef CLI_GRID_H
#define CLI_GRID_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

#include <stddef.h>

/* One project, with a letter for each test: `.` passed, `F` failed, `E` error, `s` skipped, `x`
 * expected failure, `X` unexpected success, `-` no result. */
struct grid_row {
    const char *project;
    const char *letters;
};

/* A group of tests that fail with the same message in the same projects. */
struct grid_failure {
    const char **tests;
    size_t test_count;
    const char **projects;
    size_t project_count;
    const char *message; /* "" for none */
};

struct grid {
    json_t *json; /* owns all texts */
    const char **tests;
    size_t test_count;
    struct grid_row *rows; /* by name, in byte order */
    size_t row_count;
    struct grid_failure *failures; /* sorted by the number of projects, largest first */
    size_t failure_count;
    /* Maps project names to display names. Borrowed; the caller may set it after grid_read(). */
    const json_t *labels;
    size_t waiting; /* modules whose tests the node does not know yet */
};

/* Parses a response body. On failure there is nothing to free. Errors: ERR_CORRUPT, which names the
 * malformed field. */
int grid_read(struct grid *out, const char *json, size_t len, struct err *err) ERR_CHECKED;
void grid_fini(struct grid *self);
#define owned_grid __attribute__((cleanup(grid_fini))) struct grid

static inline bool grid_is_bad(char letter) { return letter == 'F' || letter == 'E'; }

struct grid_credit {
    double earned, points;
};

/* Returns whether a project has partial credit for a test, and then sets `out`. */
bool grid_credit(const struct grid *self, const char *project, const char *test,
                 struct grid_credit *out);

/* Appends "3 of 5 points", or "-2 points" for a test without points. */
void grid_put_credit(struct grid_credit credit, struct buf *out);

/* Appends the tests of a failure: "test_mul[1-2]" if they belong to one function, else a count such
 * as "5 tests". The module's path is omitted if the grid has only one module. */
void grid_put_tests(const struct grid *self, const struct grid_failure *failure, struct buf *out);

/* Appends a list of the grid's tests, such as "test_mul[1-2], test_div". Consecutive tests of one
 * function are merged. */
void grid_put_list(const struct grid *self, const char **tests, size_t count, struct buf *out);

/* Appends the tests, projects and message of each of the first `max` failures, then the number of
 * the others. `width` is the terminal's width in columns, or 0 if the output is not a terminal. */
void grid_put_failures(const struct grid *self, size_t max, size_t width, bool colour,
                       struct buf *out);

/* Appends a numbered list of the tests with their failure counts, then each project's letters. In a
 * grid of more than 100 tests, tests that no project fails are omitted unless `all` is set. */
void grid_put_letters(const struct grid *self, bool all, size_t width, bool colour,
                      struct buf *out);

#endif
