/* report: an evaluation in words and tables. Pure. */
#ifndef CLI_REPORT_H
#define CLI_REPORT_H

#include "cli/result.h"
#include "cli/tabular.h"
#include "proto/base/buf.h"

/* Appends the table of marks: one line a project, a line of totals, and what it means. `width` is
 * that of the screen; 0: none. On a screen, a lone project has only the line of totals. */
void report_table(const struct result *result, size_t width, bool colour, struct buf *out);

/* Appends a line like pytest's last for a lone project that has ended: "2 failed, 4 passed in 3.1 s;
 * mark 13.33/20". `uncollected` of its errors are whole modules, which are counted apart. */
void report_summary(const struct result *result, size_t uncollected, bool colour, struct buf *out);

/* Adds a coloured cell with the "verdict" of a project, an evaluation or an entry of a list. */
void report_add_verdict(struct tabular *table, const json_t *subject);

/* Appends a line for each node that lost work, and one that names both leaders after a takeover. */
void report_losses(const struct result *result, struct buf *out);

/* Appends one line about a module that is done: "passed  calc  tests/test_a.py  12 passed  0.31 s".
 * The line of a running module ends with its path. */
void report_module(const struct result *result, const struct result_module *module, bool colour,
                   struct buf *out);

/* Appends one line about a project's fetch, which must have ended. */
void report_fetch(const struct result_project *project, bool colour, struct buf *out);

/* Appends what an unfinished evaluation waits for, or else what its preparation is doing. Returns
 * false if the node tells neither. */
bool report_step(const struct result *result, struct buf *out);

/* Appends the line that says how it goes, at most `width` columns, without a line break. `tick`
 * turns the spinner. `left_s` below 0: not known. */
void report_status(const struct result *result, double elapsed_s, double left_s, unsigned tick,
                   size_t width, struct buf *out);

/* Appends the line that replaces it while a test has run for long. */
void report_long_test(const struct result *result, const char *test, double elapsed_s, size_t width,
                      struct buf *out);

/* The errors that belong to no test, under a heading; nothing where there are none. */
void report_faults(const struct result *result, bool colour, struct buf *out);

#endif
