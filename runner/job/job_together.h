/* job_together: lets a session inspect and wind down a job that runs several test modules in one
 * process (JOB_TOGETHER), to decide when to give up its slot. */
#ifndef RUNNER_JOB_JOB_TOGETHER_H
#define RUNNER_JOB_JOB_TOGETHER_H

#include "runner/job/engine.h"

/* A module may hold up the others this long. Exceeding it is no failure: the module runs again
 * alone. */
#define JOB_MODULE_MS     10000
#define JOB_MODULE_FACTOR 3 /* or this multiple of its last duration, if that is longer */

struct job_shared_status {
    /* The start-up cost so far, which another process would pay again: the time until the first
     * test, plus that of fixtures that outlive a module. */
    uint32_t start_ms;
    uint64_t start_wall_ms; /* the same, including the waits for a CPU before the first test */
    bool is_starting;       /* `start_ms` is growing */
    bool has_failure;       /* a module that did not pass waits for the end of the process */
    bool is_half_exhausted; /* half of a limit that all modules share has been used */
};

struct job_shared_status job_shared_status(const struct job *self);

/* Asks the process to finish the modules that have begun and start no others. May be called
 * repeatedly. */
void job_make_way(struct job *self);

/* Returns the results so far of a module that has not been reported; borrowed. */
const struct verdict *job_module_verdict(const struct job *self, size_t module);

#endif
