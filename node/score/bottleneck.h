/* bottleneck: explains in one sentence what limited an evaluation's speed and what would help, for
 * the timing report. Does no I/O.
 *
 * Results do not show idle capacity, installations or other evaluations. The sentence therefore
 * gives measured times, and does not tell a preparation from a wait for a slot. */
#ifndef NODE_SCORE_BOTTLENECK_H
#define NODE_SCORE_BOTTLENECK_H

#include "node/score/timeline.h"

/* The suggested remedy: none, more nodes, or dividing a long module. */
enum bottleneck_help { BOTTLENECK_NOTHING, BOTTLENECK_NODES, BOTTLENECK_DIVIDE };

struct bottleneck {
    enum bottleneck_help help;
    const char *module; /* the path that begins the sentence, or NULL; borrowed from the document */
};

/* Appends the sentence to `text`. Appends nothing unless the evaluation is done, took at least 10
 * s, and its bars show what limited it. */
struct bottleneck bottleneck_find(const struct timeline *timeline, struct buf *text);

#endif
