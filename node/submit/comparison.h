/* comparison: tells an instructor who replaces the tests of a class or an assignment what the new
 * ones lose. Pure. `previous` is an evaluation that has the previous tests. */
#ifndef NODE_SUBMIT_COMPARISON_H
#define NODE_SUBMIT_COMPARISON_H

#include "node/doc/doc.h"
#include "proto/base/json.h"
#include "proto/base/opt.h"

/* Adds sentences for the staff. `slips` gets the modules that are gone with functions that are
 * nowhere else, and the hidden tests of which students will see more. `warnings` gets the other
 * files that are gone, and the hidden tests that cannot be followed. The new tests have not run
 * yet. `gone` is as in struct given, and may be NULL. */
void comparison_list(const struct doc *previous, const struct doc_grading *now, const json_t *gone,
                     struct opt_list *slips, struct opt_list *warnings);

/* Adds a sentence for each option of the previous tests that the new ones lack, with the way to
 * restore it. For an assignment, whose tests inherit only the time limit. */
void comparison_list_options(const struct doc_req *previous, const struct doc_grading *now,
                             const struct doc_options *options, struct opt_list *notes);

/* Whether the evaluation warns that its tests belong in another place. */
bool comparison_advises_move(const struct doc *previous);

#endif
