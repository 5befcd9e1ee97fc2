/* matrix: every test of every project of an evaluation, as a letter (cells.h). Pure.
 *
 * A column is a test by its node id, in the order of modules and of their lists. A test function
 * that a project lacks is in error there in each of its columns, whatever its parameters are. What
 * is the mesh's fault is no letter. */
#ifndef NODE_MARKS_MATRIX_H
#define NODE_MARKS_MATRIX_H

#include "node/marks/cells.h"
#include "node/marks/scores.h"
#include "proto/base/buf.h"

#define MATRIX_CELLS_MAX ((size_t)32 << 20)

/* Returns the cells of a module's list, which stay while the matrix is used; NULL where they are
 * not known. */
typedef const struct cells *matrix_find_fn(void *arg, const struct summary_module *module);

/* A cell of which a format said something. */
struct matrix_told {
    size_t cell; /* its index in `letters` */
    size_t test; /* its column */
    const struct summary_module *module;
    const struct cells_told *told;
};

struct matrix {
    const struct summary *summary; /* borrowed */
    const char **tests;
    const char **modules; /* of each test: its path */
    size_t test_count;
    char *letters;            /* test_count a project */
    const char **messages;    /* likewise; NULL where a test said nothing */
    struct matrix_told *told; /* in order of cells */
    size_t told_count;
    size_t waiting;      /* finished modules whose lists are not known */
    bool *lacks_details; /* for each project: it has such a module */
};

/* Errors: ERR_UNPROCESSABLE "matrix-too-large". On failure there is nothing to free. */
int matrix_init(struct matrix *out, const struct summary *summary, matrix_find_fn *find, void *arg,
                struct err *err) ERR_CHECKED;
void matrix_fini(struct matrix *self);
#define owned_matrix __attribute__((cleanup(matrix_fini))) struct matrix

static inline char matrix_letter(const struct matrix *self, size_t project, size_t test)
{
    return self->letters[project * self->test_count + test];
}

/* Returns borrowed; NULL if no format said anything of the cell. */
const struct matrix_told *matrix_told(const struct matrix *self, size_t project, size_t test);

/* The points of such a cell. */
struct score matrix_score(const struct matrix *self, const struct scores *scores,
                          const struct matrix_told *cell);

/* The length of a test's name without its parameters. */
size_t matrix_function_length(const char *test, const char *module);

/* Whether this list is needed. A module that has none came to nothing, or to an error as a whole.
 */
bool matrix_has_list(const struct summary_module *module);

/* Whether a finished module ended so badly that what it says of no test counts as an error. */
bool matrix_is_lost(const struct summary_module *module);

#endif
