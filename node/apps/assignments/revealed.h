/* revealed: compares, test by test, what students see of an assignment's previous and new tests.
 * Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_REVEALED_H
#define NODE_APPS_ASSIGNMENTS_REVEALED_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

/* Adds sentences for the staff to `notes`: the hidden tests of which students will see more, and
 * the hidden tests that cannot be compared. `previous` is the check of the previous tests. The new
 * tests have not run yet; `listed` has their functions, in the form of `doc_grading.listed`. */
void revealed_list(const struct doc *previous, const struct doc_grading *now,
                   struct doc_words listed, struct opt_list *notes);

#endif
