/* revealed: warns an instructor who replaces an assignment's tests about hidden tests that the
 * replacement would show to students. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_REVEALED_H
#define NODE_APPS_ASSIGNMENTS_REVEALED_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

/* Adds sentences for the staff to `notes`: the hidden tests of which students will see more, and
 * the tests that cannot be compared. `previous` is the evaluation that holds the previous tests.
 * The new tests have not run yet; `listed` has their functions as "MODULE::NAME". */
void revealed_list(const struct doc *previous, const struct doc_grading *now,
                   struct doc_words listed, struct opt_list *notes);

#endif
