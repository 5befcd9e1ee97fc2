#include "loadbalance/longest_first.h"

#include <stdlib.h>

static int compare_durations(const void *a, const void *b)
{
    const struct longest_first *x = a;
    const struct longest_first *y = b;
    if (x->ms != y->ms)
        return x->ms > y->ms ? -1 : 1;
    return x->m < y->m ? -1 : x->m > y->m;
}

uint64_t *longest_first_free(uint64_t *others, size_t count)
{
    uint64_t *first = NULL;
    for (size_t i = 0; i < count; i++)
        if (!first || others[i] < *first)
            first = &others[i];
    return first;
}

uint64_t longest_first(struct longest_first *modules, size_t count, uint64_t *others,
                       size_t other_count)
{
    uint64_t mine = 0;
    qsort(modules, count, sizeof *modules, compare_durations);
    for (size_t i = 0; i < count; i++) {
        uint64_t *other = longest_first_free(others, other_count);
        modules[i].is_mine = !other || mine <= *other;
        *(modules[i].is_mine ? &mine : other) += modules[i].ms;
    }
    return mine;
}
