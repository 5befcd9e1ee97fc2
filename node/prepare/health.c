/* The transitions of a node's self-check, and the rate limit on its trial runs of pytest. A node is
 * sick from a failed check until its files are restored and a trial run has passed. */
#include "node/prepare/health.h"

#include <assert.h>
#include <string.h>

void health_begin(struct health *self, uint64_t env, bool wants_run, uint64_t now_ms)
{
    assert(self->step == HEALTH_IDLE);
    self->step = HEALTH_FILES;
    self->has_run = wants_run;
    for (unsigned i = 0; i < HEALTH_RUNS; i++)
        if (self->runs[i].env == env && now_ms < self->runs[i].until_ms)
            self->has_run = false;
    if (!self->has_run)
        return;
    unsigned oldest = self->run_count++ % HEALTH_RUNS;
    self->runs[oldest].env = env;
    self->runs[oldest].until_ms = now_ms + HEALTH_RUN_EVERY_MS;
}

void health_next(struct health *self, enum health_finding finding)
{
    static const enum health_step after[][3] = {
        /* The next step after a good, a bad and an unknown finding. */
        [HEALTH_FILES] = {HEALTH_PACKAGES, HEALTH_RESTORE, HEALTH_PACKAGES},
        [HEALTH_PACKAGES] = {HEALTH_RUN, HEALTH_RESTORE, HEALTH_RUN},
        [HEALTH_RUN] = {HEALTH_IDLE, HEALTH_CONTROL, HEALTH_CONTROL},
        [HEALTH_CONTROL] = {HEALTH_IDLE, HEALTH_RESTORE, HEALTH_IDLE},
        [HEALTH_RESTORE] = {HEALTH_PROVE, HEALTH_PAUSE, HEALTH_PAUSE},
        [HEALTH_PROVE] = {HEALTH_IDLE, HEALTH_PAUSE, HEALTH_PAUSE},
        [HEALTH_PAUSE] = {HEALTH_RESTORE, HEALTH_RESTORE, HEALTH_RESTORE},
    };
    assert(self->step != HEALTH_IDLE);
    self->step = after[self->step][finding];
    if (self->step == HEALTH_RUN && !self->has_run)
        self->step = HEALTH_IDLE;
    if (health_is_sick(self))
        memset(self->runs, 0, sizeof self->runs);
}
