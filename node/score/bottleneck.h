/* bottleneck: one sentence on what limited an evaluation, and what would help. Pure.
 *
 * Results show neither idle slots nor preparations nor other evaluations. A sentence therefore
 * gives measured times, and names no cause for the time outside of the modules. */
#ifndef NODE_SCORE_BOTTLENECK_H
#define NODE_SCORE_BOTTLENECK_H

#include "node/score/timeline.h"

enum bottleneck_help { BOTTLENECK_NOTHING, BOTTLENECK_NODES, BOTTLENECK_DIVIDE };

struct bottleneck {
    enum bottleneck_help help;
    const char *module; /* the path that begins the sentence, or NULL; borrowed from the document */
};

/* Appends the sentence to `text`; nothing unless the evaluation is done and has a bar. */
struct bottleneck bottleneck_find(const struct timeline *timeline, struct buf *text);

#endif
