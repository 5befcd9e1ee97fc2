/* matrix: the outcomes of an evaluation as a table, with a row for each project, a column for each
 * test, and one of pytest's letters in each cell. Reports and gradebooks are made from it. Pure.
 *
 * Columns are ordered by module, and then as the modules list their tests. If a project lacks a
 * test function, it has an error in the columns of all of that function's parameters. A module that
 * failed by a fault of the mesh leaves its cells at CELL_NONE. */
#ifndef NODE_MARKS_MATRIX_H
#define NODE_MARKS_MATRIX_H

#include "node/marks/cells.h"
#include "node/marks/scores.h"
#include "proto/base/buf.h"

#define MATRIX_CELLS_MAX ((size_t)32 << 20)

/* Returns the test results of a module, which must outlive the matrix; NULL if unavailable. */
typedef const struct cells *matrix_find_fn(void *arg, const struct summary_module *module);

/* A cell for which a test format (the conventions of another autograder) has reported points, a
 * visibility or a title. */
struct matrix_format_info {
    size_t cell; /* its index in `letters` */
    size_t test; /* its column */
    const struct summary_module *module;
    const struct cells_format_info *format_info;
};

struct matrix {
    const struct summary *summary; /* borrowed */
    const char **tests;
    const char **modules; /* for each test, the path of its module */
    size_t test_count;
    char *letters;                          /* row by row, `test_count` for each project */
    const char **messages;                  /* indexed like `letters`; NULL for no message */
    struct matrix_format_info *format_info; /* in order of cells */
    size_t format_info_count;
    size_t waiting;      /* finished modules whose test results are unavailable */
    bool *lacks_details; /* for each project: it has such a module */
};

/* Builds the matrix of `summary`, calling `find` for each module with stored test results. Errors:
 * ERR_UNPROCESSABLE "matrix-too-large". On failure there is nothing to free. */
int matrix_init(struct matrix *out, const struct summary *summary, matrix_find_fn *find, void *arg,
                struct err *err) ERR_CHECKED;
void matrix_fini(struct matrix *self);
#define owned_matrix __attribute__((cleanup(matrix_fini))) struct matrix

static inline char matrix_letter(const struct matrix *self, size_t project, size_t test)
{
    return self->letters[project * self->test_count + test];
}

/* Returns the format's data for a cell, borrowed; NULL if there is none. */
const struct matrix_format_info *matrix_format_info(const struct matrix *self, size_t project,
                                                    size_t test);

/* Returns the possible and the earned points of `cell`. */
struct score matrix_score(const struct matrix *self, const struct scores *scores,
                          const struct matrix_format_info *cell);

/* The length of a test's name without its parameters. */
size_t matrix_function_length(const char *test, const char *module);

/* Says whether the module has a stored list of test results that the matrix needs. */
bool matrix_has_list(const struct summary_module *module);

/* Says whether a finished module went wrong, and not by a fault of the mesh. If such a module has
 * no list of results, all of its tests count as errors. */
bool matrix_is_lost(const struct summary_module *module);

#endif
