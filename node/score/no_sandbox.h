/* no_sandbox: the warning on results of a node that has no sandbox. Pure.
 *
 * It follows from `doc_rec.tier`, which all releases write, so it does not matter which node leads
 * or responds. The text names no module or node, because students see it too. */
#ifndef NODE_SCORE_NO_SANDBOX_H
#define NODE_SCORE_NO_SANDBOX_H

#include "node/score/summary.h"
#include "proto/base/json.h"

#define NO_SANDBOX_KIND "no-sandbox"
#define NO_SANDBOX_WHY  "Code ran on a node that has no sandbox, so the results may be wrong."

/* Whether a run that counts had no sandbox. */
bool no_sandbox_in(const struct doc *doc);

/* Returns this warning of a summary, borrowed; or NULL. */
struct summary_warning *no_sandbox_find(const struct summary *summary);

/* Writes the field "warnings" with this warning alone, for results that have no summary. */
void no_sandbox_put(struct json_out *out);

#endif
