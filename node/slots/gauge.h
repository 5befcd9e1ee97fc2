/* gauge: measures the cores and memory that this node may use, within the limits (quota) of its
 * container. slots.c derives the number of slots from them. */
#ifndef NODE_SLOTS_GAUGE_H
#define NODE_SLOTS_GAUGE_H

#include "runner/child/quota.h"

#include <stdint.h>

struct gauge {
    unsigned cores; /* ≥ 1 */
    uint64_t memory_bytes;
    struct quota quota;
};

/* Measures the cores and the total memory. Nothing needs to be freed. */
void gauge_open(struct gauge *self);

/* Returns the memory that is available now without swapping. Reads files in /proc. */
uint64_t gauge_free_bytes(const struct gauge *self);

#endif
