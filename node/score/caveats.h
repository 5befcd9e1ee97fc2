/* caveats: warnings about the way in which the mesh reached a result. Pure.
 *
 * They follow from the document alone, so it does not matter which node leads or responds. The
 * texts name no module or node, because students see them too. */
#ifndef NODE_SCORE_CAVEATS_H
#define NODE_SCORE_CAVEATS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* A set of caveats has the bits CAVEAT_BIT(). The store's index has such sets. */
enum caveat {
    CAVEAT_NO_SANDBOX, /* a run that counts had none */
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

/* Returns the `count` warnings of a summary that are caveats; borrowed. */
struct summary_warning *caveats_find(const struct summary *summary, size_t *count);

/* Writes the field "warnings", unless the set is empty. For results that have no summary. */
void caveats_put(unsigned set, struct json_out *out);

#endif
