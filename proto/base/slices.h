/* slices: names some of the tests of a file without knowing them.
 *
 * Each process that collects a file distributes its tests over SLICES slices, in the order of the
 * source (runner/harness/slices.py). Ranges that cover all slices therefore cover all tests, also
 * tests that were added after the ranges were chosen.
 *
 * Slow tests are often neighbours. A file without known times is therefore dealt: its tests go to
 * its parts in turn. The times in a report are still those of the slices in the source's order. */
#ifndef PROTO_BASE_SLICES_H
#define PROTO_BASE_SLICES_H

#include <stdbool.h>
#include <stdint.h>

#define SLICES 64

/* The slices from `from` up to, and without, `to`. All zero: a whole file that is not sliced. */
struct slices {
    uint8_t from, to;
    uint8_t dealt; /* the number of parts of a dealt file, else 0; needs doc_has_recipes() */
};

#define SLICES_ALL ((struct slices){.to = SLICES})

/* The range of one of the `count` parts of a dealt file; `count` is at most SLICES. */
static inline struct slices slices_dealt(unsigned part, unsigned count)
{
    return (struct slices){.from = (uint8_t)(part * SLICES / count),
                           .to = (uint8_t)((part + 1) * SLICES / count),
                           .dealt = (uint8_t)count};
}

/* Says whether the file has tests that may run elsewhere. */
static inline bool slices_are_part(struct slices range)
{
    return range.from > 0 || (range.to > 0 && range.to < SLICES);
}

/* The report of one run of a sliced file. */
struct slices_report {
    uint64_t collected;  /* digest of all of its tests and their slices; 0: none was collected */
    uint64_t us[SLICES]; /* that the tests of each slice took here */
};

#endif
