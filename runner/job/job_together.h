/* job_together: what a session asks of a job whose modules share a process (JOB_TOGETHER). */
#ifndef RUNNER_JOB_JOB_TOGETHER_H
#define RUNNER_JOB_JOB_TOGETHER_H

#include "runner/job/engine.h"

struct job_shared_status {
    /* What the process has spent on its start so far: the time until its first test, and that of
     * the fixtures that outlive a module. Another process would spend it again. */
    uint32_t start_ms;
    bool is_starting;       /* `start_ms` is growing */
    bool has_failure;       /* a module that did not pass waits for the end of the process */
    bool is_half_exhausted; /* it has used half of a limit that all its modules share */
};

struct job_shared_status job_shared_status(const struct job *self);

/* The process ends when the modules that have begun are over. May be repeated. */
void job_make_way(struct job *self);

#endif
