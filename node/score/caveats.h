/* caveats: the notes that say how a run of a project's own tests differed from the project's
 * declarations. proto/base/messages.tbl has their codes. They are only reported, and
 * exist only if `summary.knows_caveats`. Does no I/O. */
#ifndef NODE_SCORE_CAVEATS_H
#define NODE_SCORE_CAVEATS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* Returns the value for `summary_project.caveat_count`. The project's other fields must be set. */
size_t caveats_count(const struct summary *summary, const struct summary_project *project);

/* Writes the field "caveats" of one project, or for NULL of the evaluation. The latter is null
 * until the evaluation has ended. */
void caveats_put(const struct summary *summary, const struct summary_project *project,
                 struct json_out *out);

/* If a test of the module failed and then passed in a repeat, returns a static sentence that says
 * so and is to follow the module's path. Otherwise returns NULL. */
const char *caveats_explain_repeat(const struct summary *summary,
                                   const struct summary_module *module);

#endif
