/* second_run: the record that students get for a test of a complete run with hidden tests. Pure.
 *
 * The student's code can read the hidden tests in that run, so only its outcomes and points are
 * used. The texts come from the second run, which has no hidden tests. */
#ifndef NODE_MARKS_SECOND_RUN_H
#define NODE_MARKS_SECOND_RUN_H

#include "node/score/summary.h"
#include "proto/base/json.h"

#define SECOND_RUN_NO_MESSAGE "the message is not shown, because it could quote a hidden test"

/* Adds a stored record of the module's second run to `index`, an object that takes a reference. */
void second_run_add(json_t *index, const struct summary_module *module, json_t *record);

/* Returns the replacement for `counted`, a stored record of a module with `saw_hidden`. Owned.
 * `index` has all records of the second run, or is NULL for a hidden module. A test that the second
 * run lacks becomes a hidden one, because the student's code may have chosen its name. */
json_t *second_run_join(const json_t *index, const struct summary_module *module,
                        const json_t *counted);

#endif
