/* array: appending to growing arrays, and searching sorted ones.
 *
 * A growing array is three variables that start at zero: a pointer, a count and a capacity. Its
 * owner frees the pointer with free(). */
#ifndef BASE_ARRAY_H
#define BASE_ARRAY_H

#include "proto/base/mem.h"

/* Appends the last argument, which may be a compound literal. It is evaluated once, before the
 * array changes. The other arguments are evaluated several times. Pointers into the array become
 * invalid. */
#define array_append(items, count, capacity, ...)                                                  \
    do {                                                                                           \
        typeof(*(items)) appended_ = (__VA_ARGS__);                                                \
        (items) = mem_grow((void *)(items), &(capacity), (count) + 1, sizeof(typeof(appended_)));  \
        (items)[(count)++] = appended_;                                                            \
    } while (0)

/* Returns a negative number, 0 or a positive number if `key` sorts before, with or after `item`. */
typedef int array_compare_fn(const void *key, const void *item);

/* Returns the index of the first item that does not sort before `key`, or `count` if all do. The
 * arguments are those of bsearch(), but `items` may be NULL if `count` is 0. */
static inline size_t array_lower_bound(const void *key, const void *items, size_t count,
                                       size_t size, array_compare_fn *compare)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(key, (const char *)items + middle * size) > 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

#endif
