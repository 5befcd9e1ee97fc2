/* health: the state machine of a self-check, with which a node finds out whether a failure was its
 * own fault. A node that fails the check is sick: it restores its files until a trial run passes.
 * Pure; self_check.c carries out the steps.
 *
 *   IDLE ─> FILES ─> PACKAGES ─> RUN ─bad─> CONTROL ─> IDLE
 *             │bad      │bad                   │bad
 *             └─────────┴─> RESTORE <──────────┘
 *                            │   ^
 *                  IDLE <─ PROVE ─> PAUSE
 *
 * A project chooses its packages, and they can break pytest. So a failed RUN does not show that the
 * node is at fault, and CONTROL repeats it without those packages. */
#ifndef NODE_PREPARE_HEALTH_H
#define NODE_PREPARE_HEALTH_H

#include <stdint.h>

#define HEALTH_RUN_EVERY_MS 60000
#define HEALTH_RUNS         64 /* environments whose last run is remembered */

enum health_step {
    HEALTH_IDLE,
    HEALTH_FILES,    /* compare the sandbox's Python files (harness) with the built-in copy */
    HEALTH_PACKAGES, /* compare the project's environment with its recorded checksums */
    HEALTH_RUN,      /* run pytest without tests in that environment */
    HEALTH_CONTROL,  /* run pytest without tests in an environment that has only pytest */
    HEALTH_RESTORE,  /* write the harness, and distrust all caches */
    HEALTH_PROVE,    /* repeat the run of HEALTH_CONTROL to confirm the repair */
    HEALTH_PAUSE,
};

enum health_finding {
    HEALTH_GOOD,
    HEALTH_BAD,
    HEALTH_UNKNOWN, /* the step could not be done, or ran out of time */
};

/* A zeroed struct is idle. `runs` is a ring of the environments that had a recent HEALTH_RUN. */
struct health {
    enum health_step step;
    bool has_run; /* this check includes HEALTH_RUN */
    struct {
        uint64_t env, until_ms;
    } runs[HEALTH_RUNS];
    unsigned run_count;
};

/* Begins a check; the step must be HEALTH_IDLE. `env` identifies the environment. A wanted run is
 * left out if the environment had one within HEALTH_RUN_EVERY_MS. Files are always compared: an
 * earlier pass says nothing about later damage. */
void health_begin(struct health *self, uint64_t env, bool wants_run, uint64_t now_ms);

/* Moves to the next step, given the finding of the current one, which must not be HEALTH_IDLE. */
void health_next(struct health *self, enum health_finding finding);

static inline bool health_is_sick(const struct health *self)
{
    return self->step >= HEALTH_RESTORE;
}

#endif
