/* session_plan: which modules of a session run next, and how. Part of session; pure.
 *
 *    waits ──> shares (a process with others) ──> over          it passed
 *      ^            │   │
 *      │ another    │   └ did not pass, or ended the process ──> alone ──> over
 *      └── ended it ┘                                             │      ↗
 *                                                                 └ again
 *
 * `again`: it did not pass alone either, and the process that it shared lacked modules that stand
 * before it in the project. One more process runs the project from its start, for all of those.
 *
 * In a strict session `alone` is no second run: a module is there only to run the tests behind one
 * that crashed, or because no other module is left to share a process with. */
#ifndef RUNNER_JOB_SESSION_PLAN_H
#define RUNNER_JOB_SESSION_PLAN_H

#include "runner/job/together.h"

/* A module that ends the process costs the others a start. After so many, each runs alone. */
#define SESSION_DEATHS_MAX 5

enum session_state {
    SESSION_WAITS,
    SESSION_SHARES,
    SESSION_ALONE, /* waits to run by itself, or does */
    SESSION_AGAIN,
    SESSION_OVER,
};

enum session_act {
    SESSION_RUN_TOGETHER, /* all that wait, which share a process from now on */
    SESSION_RUN_ALONE,    /* `module` */
    SESSION_RUN_AGAIN,    /* the project, up to the last module that waits for that */
    SESSION_LEAVE,        /* nothing that waits begins here any more */
    SESSION_END,
};

struct session_next {
    enum session_act act;
    size_t module;
};

struct session_plan {
    enum session_state *modules;
    size_t count;
    bool is_undivided; /* the first process is shared, if only with other sessions' modules */
    unsigned deaths;
    bool has_run;
};

/* A session lives as long as it has modules, with two exceptions. One that is pressed ends after
 * SESSION_MS, or after SESSION_STARTS times its start if that is longer. One that holds its results
 * ends after SESSION_HOLD_MS, or SESSION_HOLD_STARTS starts: they are lost with its node. */
#define SESSION_MS          10000
#define SESSION_STARTS      5
#define SESSION_HOLD_MS     60000
#define SESSION_HOLD_STARTS 20

struct session_age {
    uint64_t lasted_ms;
    uint32_t start_ms; /* what its start has cost */
    bool is_pressed;   /* others wait for its slot or for a failure, or its process is worn */
    bool holds;
};
bool session_plan_is_late(const struct session_age *age);

/* `is_late`: the session has had its time. */
struct session_next session_plan_next(struct session_plan *self, bool is_late);

/* A process that modules shared is over; `together` says how far it came. Of those that passed the
 * state is SESSION_OVER already. `has_ended`: pytest came to its end. */
void session_plan_shared(struct session_plan *self, const struct together *together,
                         const size_t *indexes, bool has_ended);

#endif
