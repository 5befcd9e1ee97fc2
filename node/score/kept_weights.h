/* kept_weights: builds the grading rules for a rerun of an evaluation. Without a model solution,
 * the weight of a test function depends on the whole class. A rerun that keeps earlier results
 * therefore freezes the weights, so that a late submission changes no other mark. Does no I/O. */
#ifndef NODE_SCORE_KEPT_WEIGHTS_H
#define NODE_SCORE_KEPT_WEIGHTS_H

#include "node/doc/doc.h"

struct kept_weights {
    struct doc_grading grading;
    struct doc_weight *weights;
};

/* Returns the grading rules for a rerun of `earlier`, or NULL if `earlier` has none. They borrow
 * from `earlier` and `self`. Call kept_weights_fini() in either case. */
const struct doc_grading *kept_weights_init(struct kept_weights *self, const struct doc *earlier,
                                            bool keeps_results);
void kept_weights_fini(struct kept_weights *self);

#endif
