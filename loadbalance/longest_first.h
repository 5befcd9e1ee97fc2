/* longest_first: chooses the modules for one free slot when all their durations are known. The
 * leader's queue uses it for the last project of an evaluation.
 *
 * It simulates a schedule in which the longest remaining module always goes to the slot that is
 * free first (LPT; Graham, "Bounds on multiprocessing timing anomalies", 1969). The free slot gets
 * its whole part of that schedule at once, so pytest starts only once. All times are
 * predictions. */
#ifndef LOADBALANCE_LONGEST_FIRST_H
#define LOADBALANCE_LONGEST_FIRST_H

#include <stddef.h>
#include <stdint.h>

/* A module's index `m` and its duration. */
struct longest_first {
    uint32_t m;
    uint32_t ms;
    bool is_mine; /* Output: the free slot gets this module. */
};

/* Sorts `modules` by falling duration, and marks the modules for the free slot, which always
 * include the longest. `others` holds the ms until each other slot is free, and is overwritten.
 * Returns the total duration of the marked modules in ms. */
uint64_t longest_first(struct longest_first *modules, size_t count, uint64_t *others,
                       size_t other_count);

/* Returns the smallest item of `others`, the slot that is free first, or NULL if `count` is 0. */
uint64_t *longest_first_free(uint64_t *others, size_t count);

#endif
