/* u64: comparisons of unsigned numbers, such as sizes, times and ids. */
#ifndef BASE_U64_H
#define BASE_U64_H

#include <stdint.h>

static inline uint64_t u64_min(uint64_t a, uint64_t b) { return a < b ? a : b; }
static inline uint64_t u64_max(uint64_t a, uint64_t b) { return a > b ? a : b; }

/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
static inline int u64_compare(uint64_t a, uint64_t b) { return (a > b) - (a < b); }

/* The comparator of qsort() and bsearch() for an array of uint64_t. */
static inline int u64_compare_items(const void *a, const void *b)
{
    return u64_compare(*(const uint64_t *)a, *(const uint64_t *)b);
}

#endif
