/* unchecked: gathers pytest's warnings about tests that check nothing, which the harness has stored
 * among the codes of each module's result (runner/harness/unchecked.py). Does no I/O. */
#ifndef NODE_SCORE_UNCHECKED_H
#define NODE_SCORE_UNCHECKED_H

#include "node/score/summary.h"

#define UNCHECKED_MAX 3

/* Appends the distinct warnings of `count` modules to `warnings`, until that has UNCHECKED_MAX.
 * `is_given` chooses between the instructor's modules and a project's own. */
void unchecked_gather(const struct summary_module *modules, size_t count, bool is_given,
                      struct opt_list *warnings);

#endif
