/* job_early: a callback that reports failed tests while their job still runs, so that `pytest
 * --mesh` can show them at once. */
#ifndef RUNNER_JOB_JOB_EARLY_H
#define RUNNER_JOB_JOB_EARLY_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A value of `behind`: the test is in a part of a divided module, which is never run again. */
#define JOB_EARLY_FINAL SIZE_MAX

struct job_early {
    /* Called from the event loop; NULL disables the reports. `cases` has a JSON line for each test,
     * and the callback may modify it. For a failure, `behind` is the number of modules that precede
     * `module` in the process's list and have already run. */
    void (*take)(void *arg, const char *module, size_t behind, struct buf *cases);
    /* Called when a test has run for a while, and again at its end. May be NULL. */
    void (*turn)(void *arg, const char *test, bool is_running);
    void *arg;
    bool has_all; /* also report the tests that did not fail */
};

#endif
