/* spec: deep copies of a job_spec, which jobs and sessions keep so that their callers need not. */
#ifndef RUNNER_JOB_SPEC_H
#define RUNNER_JOB_SPEC_H

#include "runner/job/engine.h"

/* Copies `from` with its strings, environment and settings; spec_fini() frees them. The pointers
 * `script`, `together` and `before` stay borrowed. */
void spec_copy(struct job_spec *out, const struct job_spec *from);
void spec_fini(struct job_spec *self);

#endif
