/* neighbours: the test modules that a process only imports (runner/harness/neighbours.py). */
#ifndef RUNNER_JOB_NEIGHBOURS_H
#define RUNNER_JOB_NEIGHBOURS_H

#include <string.h>

/* Each such import may cost a time limit. Many of them have a common cause, such as a library. */
#define NEIGHBOURS_FATAL_MAX 3

/* The jobs of one project on a node share this. With an instructor's tests, they have NULL. */
struct neighbours {
    bool are_unwanted; /* the modules are independent */
    bool have_failed;  /* they cannot be left out one by one, so processes import none */
    /* The modules whose import has ended a process. Only their own processes import them. */
    char fatal[NEIGHBOURS_FATAL_MAX][256];
    size_t fatal_count;
};

static inline void neighbours_add_fatal(struct neighbours *self, const char *path)
{
    for (size_t i = 0; i < self->fatal_count; i++)
        if (strcmp(self->fatal[i], path) == 0)
            return;
    if (self->fatal_count < NEIGHBOURS_FATAL_MAX && strlen(path) < sizeof *self->fatal)
        memcpy(self->fatal[self->fatal_count++], path, strlen(path) + 1);
    else
        self->have_failed = true;
}

static inline bool neighbours_are_imported(const struct neighbours *self)
{
    return self && !self->are_unwanted && !self->have_failed;
}

#endif
