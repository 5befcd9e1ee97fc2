/* marks: computes each project's mark from the instructor's tests, while the summary of an
 * evaluation is built. Does no I/O.
 *
 * Each test function has a worth (weights.h), of which a project earns the share of its tests that
 * passed. The mark is the sum earned, divided by the worth of all functions without extra credit.
 * The project's own tests, where they count, are worth one point each. */
#ifndef NODE_SCORE_MARKS_H
#define NODE_SCORE_MARKS_H

#include "node/score/weights.h"

/* Replaces the mark, the maximum (`whole`) and the test counts of each project and control run.
 * Lists the functions that timed out in every project in `self->late`. `weights` must come from
 * `self`, which must be complete except for the sums over projects. */
void marks_weigh(struct summary *self, const struct weights *weights);

#endif
