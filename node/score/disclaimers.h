/* disclaimers: warnings about how the mesh reached a result, such as without a sandbox. They are
 * added to the results of evaluations, scripts and stress tests. Does no I/O.
 *
 * Disclaimers follow from the evaluation's replicated document alone, so every node reports the
 * same. The texts name no module or node, because students see them too. */
#ifndef NODE_SCORE_DISCLAIMERS_H
#define NODE_SCORE_DISCLAIMERS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* A set of disclaimers is a mask of DISCLAIMER_BIT(). Such masks are stored in the index of
 * evaluations, so the numbers must not change. */
enum disclaimer {
    DISCLAIMER_NO_SANDBOX, /* a run that counts had no sandbox */
    DISCLAIMER_PROVISIONAL,
    DISCLAIMER_TWO_RESULTS,
    DISCLAIMER_TWO_REQUESTS,
    DISCLAIMER_COUNT
};
#define DISCLAIMER_BIT(disclaimer) (1u << (disclaimer))

/* Returns the set that applies to a document. */
unsigned disclaimers_of(const struct doc *doc);

/* Returns the `kind` and the text of the warning. Both are static. */
const char *disclaimer_kind(enum disclaimer disclaimer);
const char *disclaimer_why(enum disclaimer disclaimer);

/* Returns the summary's warnings that are disclaimers, borrowed, and sets `count`. Returns NULL if
 * there are none. */
struct summary_warning *disclaimers_find(const struct summary *summary, size_t *count);

/* Writes the field "warnings", unless the set is empty. For results that have no summary. */
void disclaimers_put(unsigned set, struct json_out *out);

#endif
