/* caveats: warnings about how the mesh reached a result, such as without a sandbox. They are added
 * to the results of evaluations, scripts and stress tests. Does no I/O.
 *
 * Caveats follow from the evaluation's replicated document alone, so every node reports the same.
 * The texts name no module or node, because students see them too. */
#ifndef NODE_SCORE_CAVEATS_H
#define NODE_SCORE_CAVEATS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* A set of caveats is a mask of CAVEAT_BIT(). Such masks are stored in the index of evaluations, so
 * the numbers must not change. */
enum caveat {
    CAVEAT_NO_SANDBOX, /* a run that counts had no sandbox */
    CAVEAT_PROVISIONAL,
    CAVEAT_TWO_RESULTS,
    CAVEAT_TWO_REQUESTS,
    CAVEAT_COUNT
};
#define CAVEAT_BIT(caveat) (1u << (caveat))

/* Returns the set that applies to a document. */
unsigned caveats_of(const struct doc *doc);

/* Returns the `kind` and the text of the warning. Both are static. */
const char *caveat_kind(enum caveat caveat);
const char *caveat_why(enum caveat caveat);

/* Returns the summary's warnings that are caveats, borrowed, and sets `count`. Returns NULL if
 * there are none. */
struct summary_warning *caveats_find(const struct summary *summary, size_t *count);

/* Writes the field "warnings", unless the set is empty. For results that have no summary. */
void caveats_put(unsigned set, struct json_out *out);

#endif
