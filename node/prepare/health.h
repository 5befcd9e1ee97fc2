/* health: the steps of a self-check, and of the rebuild after a failed one. Pure; self_check.c
 * carries them out.
 *
 *   IDLE ─> FILES ─> PACKAGES ─> RUN ─bad─> CONTROL ─> IDLE
 *             │bad      │bad                   │bad
 *             └─────────┴─> RESTORE <──────────┘
 *                            │   ^
 *                  IDLE <─ PROVE ─> PAUSE
 *
 * A project chooses its packages, and they can break pytest. So RUN can only clear the node. */
#ifndef NODE_PREPARE_HEALTH_H
#define NODE_PREPARE_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#define HEALTH_RUN_EVERY_MS 60000
#define HEALTH_RUNS         64 /* environments whose last run is remembered */

enum health_step {
    HEALTH_IDLE,
    HEALTH_FILES,    /* compare the harness with the program's copy */
    HEALTH_PACKAGES, /* compare the project's environment with its manifest */
    HEALTH_RUN,      /* an empty run of pytest there */
    HEALTH_CONTROL,  /* an empty run in an environment of pytest alone */
    HEALTH_RESTORE,  /* write the harness, and distrust all caches */
    HEALTH_PROVE,    /* as CONTROL */
    HEALTH_PAUSE,
};

enum health_finding {
    HEALTH_GOOD,
    HEALTH_BAD,
    HEALTH_UNKNOWN, /* the step could not be done, or ran out of time */
};

/* Begins zeroed. */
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

/* Ends the current step, which must not be HEALTH_IDLE. */
void health_next(struct health *self, enum health_finding finding);

static inline bool health_is_sick(const struct health *self)
{
    return self->step >= HEALTH_RESTORE;
}

#endif
