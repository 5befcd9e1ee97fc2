/* job_early: a callback that reports failed tests while their job still runs, so that clients
 * can show them at once. */
#ifndef RUNNER_JOB_JOB_EARLY_H
#define RUNNER_JOB_JOB_EARLY_H

#include "proto/base/buf.h"

#define JOB_LONG_TURN_MS 10000

/* The state of a test that has run for a while. */
struct job_turn {
    bool is_running;
    bool is_long; /* it has run for JOB_LONG_TURN_MS */
};

struct job_early {
    /* Called from the event loop; NULL disables the reports. `cases` has a JSON line for each test,
     * and the callback may modify it. */
    void (*take)(void *arg, const char *module, struct buf *cases);
    /* Called when a test has run for a while, when it becomes long, and at its end. May be NULL. */
    void (*turn)(void *arg, const char *module, const char *test, struct job_turn turn);
    void *arg;
    bool has_all; /* also report the tests that did not fail */
};

#endif
