/* job_together: lets a session inspect and wind down a job that runs several test modules in one
 * process (JOB_TOGETHER), to decide when to give up its slot. */
#ifndef RUNNER_JOB_JOB_TOGETHER_H
#define RUNNER_JOB_JOB_TOGETHER_H

#include "runner/job/engine.h"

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

/* Judges a module whose turn is over or whose process has ended, with the `end` that applies to it.
 * If a project's own module has failed, the result names a limit that it met, and its output shows
 * the failures. Call it once for a module, and free `result` with job_result_fini(). */
void job_judge_module(struct job *self, size_t module, struct job_end end,
                      struct job_result *result);

#endif
