/* slices: selects a subset of a file's tests without knowing their names, so that a long file can
 * run as several parts in parallel.
 *
 * Each process that collects a file distributes its tests over SLICES slices, in source order
 * (runner/harness/slices.py). Ranges that cover all slices therefore cover all tests, even tests
 * that were added after the ranges were chosen.
 *
 * Slow tests are often neighbours. A file without known times is therefore "dealt" like cards: its
 * tests go to its parts round-robin. The times in a report still refer to the slices in source
 * order. */
#ifndef PROTO_BASE_SLICES_H
#define PROTO_BASE_SLICES_H

#include <stdint.h>

#define SLICES 64

/* The half-open range of slices [from, to). All zero means a whole file that is not sliced. */
struct slices {
    uint8_t from, to;
    /* The number of parts of a dealt file, or 0. Only evaluations that are new enough for
     * doc_has_recipes() may set it. */
    uint8_t dealt;
};

#define SLICES_ALL ((struct slices){.to = SLICES})

/* The range of one of the `count` parts of a dealt file; `count` is at most SLICES. */
static inline struct slices slices_dealt(unsigned part, unsigned count)
{
    return (struct slices){.from = (uint8_t)(part * SLICES / count),
                           .to = (uint8_t)((part + 1) * SLICES / count),
                           .dealt = (uint8_t)count};
}

/* Returns whether the range is less than the whole file. */
static inline bool slices_are_part(struct slices range)
{
    return range.from > 0 || (range.to > 0 && range.to < SLICES);
}

/* The report of one run of a sliced file. */
struct slices_report {
    uint64_t collected;  /* a digest of all tests and their slices; 0 if none was collected */
    uint64_t us[SLICES]; /* the microseconds that each slice's tests took in this run */
};

#endif
