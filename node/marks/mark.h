/* mark: parses and formats marks for reports and exports, scaled to any maximum (`out_of`). "Nota"
 * is the API's name for the automatic mark, which the tests give. Pure. */
#ifndef NODE_MARKS_MARK_H
#define NODE_MARKS_MARK_H

#include "node/score/summary.h"
#include "proto/base/buf.h"

#define MARK_OUT_OF_MAX 1000000

/* Parses a maximum such as "20", "12.5" or "12,5", with at most two decimals, into hundredths.
 * Returns false for other text, for 0, and above MARK_OUT_OF_MAX. */
bool mark_read_out_of(const char *text, uint32_t *hundredths);

/* Says whether the project has a final automatic mark: it has finished, and was neither cancelled
 * nor ended by a fault of the mesh. */
bool mark_has_nota(const struct summary_project *project);

/* Returns the automatic mark before any deduction for lateness, times 100,000. */
uint64_t mark_tests_e5(const struct summary_project *project);

/* The functions below are about the mark that counts: the adjusted one (review.h) if there is one,
 * else the total of the criteria (criteria.h) if there are any, else the automatic one.
 *
 *   total = (the tests' share × "tests" + the points given) / all points × scale − lateness
 *
 * The total is at least 0, and needs an automatic mark and points for every other criterion. */

bool mark_is_known(const struct summary_project *project);

/* Says whether the mark is unknown only because a criterion has no points. */
bool mark_is_incomplete(const struct summary_project *project);

/* Returns the part of the deduction for lateness that was charged, times 100,000. */
uint32_t mark_late_cost_e5(const struct summary_project *project);

/* Returns the mark times 100,000, on the evaluation's scale. Meaningful only if mark_is_known(). */
uint32_t mark_e5(const struct summary_project *project);

/* Returns the mark in hundredths, rounded as in every output. Extra credit may take it above
 * `out_of_hundredths`. Meaningful only if mark_is_known(). */
uint64_t mark_hundredths(const struct summary_project *project, uint32_t out_of_hundredths);

/* Appends "13.33", with `point` before the decimals; nothing where there is no mark. */
void mark_put(const struct summary_project *project, uint32_t out_of_hundredths, char point,
              struct buf *to);

/* For an adjusted project: appends "adjusted from 13.33", or "set by hand" if it would have no
 * mark otherwise. */
void mark_put_origin(const struct summary_project *project, uint32_t out_of_hundredths,
                     struct buf *to);

/* For a project with an outdated adjustment: appends "the automatic mark has changed from 10.00 to
 * 13.33 since the adjustment". */
void mark_put_change(const struct summary_project *project, uint32_t out_of_hundredths,
                     struct buf *to);

/* Appends hundredths: "20" for 2000, "12.50" for 1250. */
void mark_put_whole(uint32_t hundredths, char point, struct buf *to);

#endif
