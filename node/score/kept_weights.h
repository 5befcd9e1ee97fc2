/* kept_weights: the rules of a rerun. One that keeps results keeps the weights of the test
 * functions, so that a late submission changes no other mark. Pure. */
#ifndef NODE_SCORE_KEPT_WEIGHTS_H
#define NODE_SCORE_KEPT_WEIGHTS_H

#include "node/doc/doc.h"

struct kept_weights {
    struct doc_grading grading;
    struct doc_weight *weights;
};

/* Returns the grading for a rerun of `earlier`, which is `self->grading`; NULL if that has none.
 * It borrows from `earlier` and from `self`, which kept_weights_fini() ends in any case. */
const struct doc_grading *kept_weights_init(struct kept_weights *self, const struct doc *earlier,
                                            bool keeps_results);
void kept_weights_fini(struct kept_weights *self);

#endif
