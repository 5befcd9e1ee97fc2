/* stacks: rewrites a dump of Python's faulthandler for the report of a test that ran out of time.
 * Pure. */
#ifndef RUNNER_JOB_STACKS_H
#define RUNNER_JOB_STACKS_H

#include "proto/base/buf.h"

#define STACKS_BYTES_MAX 16384

/* Paths as the job's process sees them. All are borrowed, and none ends with a slash. */
struct stacks_paths {
    const char *jobs;    /* a folder above the project's */
    const char *project; /* the name of the project's folder */
    const char *module;  /* the running module, relative to the project */
    const char *harness;
};

/* Appends the stacks in `dump`, which is untrusted, and ignores all its other text. Each thread
 * gets a title, and a line such as "cart.py:10: in change" for each frame outside of pytest and the
 * harness. The innermost frame and the main thread come last. Paths in the project become relative.
 * Beyond STACKS_BYTES_MAX, a line replaces the first frames. */
void stacks_put(const char *dump, const struct stacks_paths *paths, struct buf *out);

#endif
