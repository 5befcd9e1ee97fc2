/* repeat_cost: estimates the time that a project would have saved with `independent = yes`. */
#ifndef NODE_SCORE_REPEAT_COST_H
#define NODE_SCORE_REPEAT_COST_H

#include "node/score/summary.h"

/* Returns that time in ms if it is worth a note: `project` is the only one and has finished, its
 * repeats changed no outcome, and they took over a fifth of the evaluation and at least 5 s.
 * Otherwise returns 0. */
uint64_t repeat_cost_ms(const struct summary *summary, const struct summary_project *project);

/* Returns the static name of the setting that avoids repeats. The sender of a URL cannot change a
 * file, and is told the option. `req` may be NULL. */
const char *repeat_cost_remedy(const struct doc_req *req);

#endif
