/* compare: what changed between two evaluations, by joining their grids. Pure.
 *
 * Projects and tests are the same where their names are. What only one of the two has is no change.
 */
#ifndef CLI_COMPARE_H
#define CLI_COMPARE_H

#include "cli/grid.h"
#include "cli/result.h"

struct compare_change {
    const char *test;
    char before, after; /* letters */
    /* Else the letters are never both good, or both bad. */
    bool is_credit_change;
    double earned_before, earned_after;
};

struct compare_row {
    const char *project, *label;
    bool has_before, has_after; /* a mark */
    double before, after;
    uint64_t before_shown, after_shown; /* the same, rounded to hundredths */
    struct compare_change *changes;     /* in the order of the later grid */
    size_t change_count;
    size_t passing, failing; /* tests that pass, or fail, only now */
};

struct compare_side {
    const struct grid *grid;     /* borrowed, as is the next */
    const struct result *result; /* the marks */
    const char **projects;       /* that only this one has */
    size_t project_count;
    size_t test_count; /* likewise, of the tests */
};

struct compare {
    struct compare_side a, b;
    double scale;             /* the later best mark, which the earlier marks are made to fit */
    struct compare_row *rows; /* projects of both, by name */
    size_t row_count;
    size_t passing, failing;
};

void compare_init(struct compare *out, const struct grid *a, const struct result *a_result,
                  const struct grid *b, const struct result *b_result);
void compare_fini(struct compare *self);
#define owned_compare __attribute__((cleanup(compare_fini))) struct compare

/* Appends a line for each project that changed, and what only one side has. */
void compare_put_table(const struct compare *self, bool colour, struct buf *out);
void compare_put_json(const struct compare *self, struct buf *out);

#endif
