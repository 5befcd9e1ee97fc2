/* neighbours: the test modules that a process only imports (runner/harness/neighbours.py). */
#ifndef RUNNER_JOB_NEIGHBOURS_H
#define RUNNER_JOB_NEIGHBOURS_H

#include <stdbool.h>

/* The jobs of one project share this. The functions take NULL outside of mirror mode. */
struct neighbours {
    bool are_unwanted; /* the modules are independent */
    bool is_unordered; /* a module needs only the imports of the others, not their tests */
    bool have_failed;  /* set by the first job whose process ends in such an import */
};

static inline bool neighbours_are_imported(const struct neighbours *self)
{
    return self && !self->are_unwanted && !self->have_failed;
}

/* Says whether a failure is final without a run in order. */
static inline bool neighbours_suffice(const struct neighbours *self)
{
    return neighbours_are_imported(self) && self->is_unordered;
}

#endif
