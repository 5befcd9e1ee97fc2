/* marks: the mark of each project, where the instructor's tests make it.
 *
 * A project earns of each function's worth (weights.h) the share of its tests that passed. The mark
 * is that sum, divided by the worth of all functions without extra credit. The project's own tests,
 * where they count, are worth 1 each. Pure. */
#ifndef NODE_SCORE_MARKS_H
#define NODE_SCORE_MARKS_H

#include "node/score/weights.h"

/* Replaces `marks.nota_e5`, `whole` and the counts of tests of each project and control, and fills
 * `late`. `weights` are those of `self`, which is filled but for the sums over projects. */
void marks_weigh(struct summary *self, const struct weights *weights);

#endif
