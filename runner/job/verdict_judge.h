/* verdict_judge: classifies the end of a test process, such as a limit, a crash or a cancellation.
 * It is internal to the verdict_*.c files, which compute a module's result. */
#ifndef RUNNER_JOB_VERDICT_JUDGE_H
#define RUNNER_JOB_VERDICT_JUDGE_H

#include "runner/job/verdict.h"

/* If the process ended abnormally, writes the outcome and message to `out` and returns true.
 * Otherwise returns false, and the tests decide the outcome. */
bool verdict_judge_end(const struct verdict *self, const struct job_end *end,
                       struct verdict_result *out);

/* Appends the tracebacks and the captured output of the failures, much as pytest prints them at the
 * end of its process. */
void verdict_print_failures(const struct verdict *self, struct buf *out);

#endif
