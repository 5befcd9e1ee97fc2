/* revealed: names the tests that [hidden] hides less in new tests than in the previous ones. Pure.
 */
#ifndef NODE_SUBMIT_REVEALED_H
#define NODE_SUBMIT_REVEALED_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

/* Adds sentences for the staff to `notes`. `previous` is the check of the previous tests. The new
 * tests have not run yet, so functions are known only from its results; a line of [hidden] stands
 * for the tests that these lack. */
void revealed_list(const struct doc *previous, const struct doc_grading *now,
                   struct opt_list *notes);

#endif
