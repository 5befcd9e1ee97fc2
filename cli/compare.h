/* compare: finds the differences between two evaluations, for `testmesh diff`. Does no I/O.
 *
 * Each evaluation is given by its marks and its grid, a table with one outcome letter for each
 * project and test. Projects and tests are matched by name. One that exists in only one evaluation
 * is reported separately, and does not count as a change. */
#ifndef CLI_COMPARE_H
#define CLI_COMPARE_H

#include "cli/grid.h"
#include "cli/result.h"

struct compare_change {
    const char *test;
    char before, after; /* outcome letters, such as '.' and 'F' */
    /* True if only the partial credit changed. Otherwise the test has moved between passing,
     * failing and having no result. */
    bool is_credit_change;
    double earned_before, earned_after;
};

struct compare_row {
    const char *project, *label;
    bool has_before, has_after; /* whether the project has a mark in each evaluation */
    double before, after;
    uint64_t before_shown, after_shown; /* the marks, rounded to hundredths */
    struct compare_change *changes;     /* in the order of the later grid */
    size_t change_count;
    size_t passing, failing; /* the numbers of tests that newly pass and newly fail */
};

struct compare_side {
    const struct grid *grid;     /* borrowed */
    const struct result *result; /* the marks; borrowed */
    const char **projects;       /* the projects that only this evaluation has */
    size_t project_count;
    size_t test_count; /* the number of tests that only this evaluation has */
    size_t folder_len; /* the bytes at the start of each test's name that the comparison skips */
};

struct compare {
    struct compare_side a, b;
    /* The maximum mark of the later evaluation, `b`. Earlier marks are converted to it. */
    double scale;
    struct compare_row *rows; /* the projects that both have, sorted by name */
    size_t row_count;
    size_t passing, failing;
};

/* Compares the earlier evaluation `a` with the later `b`. The inputs must outlive `out`. */
void compare_init(struct compare *out, const struct grid *a, const struct result *a_result,
                  const struct grid *b, const struct result *b_result);
void compare_fini(struct compare *self);
#define owned_compare __attribute__((cleanup(compare_fini))) struct compare

/* Appends a line for each changed project, then the projects and the number of tests that only one
 * evaluation has. */
void compare_put_table(const struct compare *self, bool colour, struct buf *out);
void compare_put_json(const struct compare *self, struct buf *out);

/* Appends a sentence if the tests were paired across different folders, and otherwise nothing. */
void compare_put_pairing(const struct compare *self, struct buf *out);

#endif
