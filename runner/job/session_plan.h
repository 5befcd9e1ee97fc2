/* session_plan: the state machine that tells session.c which test modules to run next, and whether
 * together or alone. No I/O. A module moves between these states:
 *
 *     WAITS  -> SHARES  it joins a process with other modules
 *     WAITS  -> ALONE   no other module waits, or too many shared processes have died
 *     SHARES -> OVER    it passed
 *     SHARES -> WAITS   the process ended before reaching it
 *     SHARES -> ALONE   it did not pass, or it ended the process
 *     ALONE  -> OVER
 *
 * Where a module runs only once (next_run.h), ALONE is no second run: it only runs the tests after
 * one that crashed, or a module that has not run yet. */
#ifndef RUNNER_JOB_SESSION_PLAN_H
#define RUNNER_JOB_SESSION_PLAN_H

#include "runner/job/together.h"

/* Each death of a shared process costs another start-up. After this many, modules run alone. */
#define SESSION_DEATHS_MAX 5

enum session_state {
    SESSION_WAITS,
    SESSION_SHARES,
    SESSION_ALONE, /* it runs in a process of its own, or is about to */
    SESSION_OVER,
};

enum session_act {
    SESSION_RUN_TOGETHER, /* run all modules in SESSION_SHARES in one process */
    SESSION_RUN_ALONE,    /* run `session_next.module` alone */
    SESSION_LEAVE,        /* return the waiting modules to the caller */
    SESSION_END,
};

struct session_next {
    enum session_act act;
    size_t module;
};

struct session_plan {
    enum session_state *modules;
    size_t count;
    bool is_undivided;   /* the first process also runs modules of other sessions */
    bool has_neighbours; /* even one module shares its process, with imports or earlier modules */
    unsigned deaths;
    bool has_run;
};

/* A session lasts as long as it has modules, with two exceptions. Under pressure (`is_pressed`) it
 * ends after SESSION_MS, or SESSION_STARTS times its start-up cost if that is longer. If it `holds`
 * results back, which would be lost with its node, the two SESSION_HOLD limits apply in the same
 * way. */
#define SESSION_MS          10000
#define SESSION_STARTS      5
#define SESSION_HOLD_MS     60000
#define SESSION_HOLD_STARTS 20

struct session_age {
    uint64_t lasted_ms;
    uint64_t start_ms; /* the start-up time of its process, on the same clock */
    /* Other work waits for the slot, a failure waits to be reported, or the process has used half
     * of a limit. */
    bool is_pressed;
    bool holds;
};
/* Whether the session has used up its time by these rules. */
bool session_plan_is_late(const struct session_age *age);

/* Chooses the next action and updates the states for it. `is_late` means that the session has used
 * up its time. */
struct session_next session_plan_next(struct session_plan *self, bool is_late);

/* Updates the states after a shared process has ended. `together` has its progress, and `indexes`
 * maps its modules to those of the plan. Modules that were reported as passed are already in
 * SESSION_OVER. `has_ended` means that pytest reached its end. */
void session_plan_shared(struct session_plan *self, const struct together *together,
                         const size_t *indexes, bool has_ended);

#endif
