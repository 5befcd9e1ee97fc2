/* repeats: the reasons for which a module of a project's own tests runs more than once. */
#ifndef BASE_REPEATS_H
#define BASE_REPEATS_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stdint.h>

/* A failure can have a suite run in order only if all its modules take less than this. */
#define REPEATS_SHORT_SUITE_MS 60000

/* The bits are stored and sent, so they never change. */
enum repeat {
    REPEAT_ALONE = 1,    /* it failed among other modules */
    REPEAT_SLOW = 2,     /* it held other modules up, and began again alone */
    REPEAT_IN_ORDER = 4, /* it failed without the modules before it */
    REPEAT_LOAD = 8,     /* the machine disturbed it */
    REPEAT_LOST = 16,    /* an earlier run was lost with its node or process */
};

/* The runs of a module so far. */
struct repeats {
    uint32_t kinds;        /* a set of enum repeat */
    uint32_t failures;     /* verdict_digest_failures() of the first run that failed; or 0 */
    uint32_t failed_count; /* the failed tests and errors of the last run that failed; 0: unknown */
    uint32_t startup_ms;   /* the longest start-up of their processes (struct run_length) */
    uint32_t alike; /* verdict_digest_causes(), if it was the same in order and alone; or 0 */
};

/* A run's share of the time that its suite takes in one process, without waits for a CPU. */
struct run_length {
    uint32_t own_ms; /* of its tests; the suite takes the sum of these */
    uint32_t
        startup_ms; /* of pytest's start and of session fixtures; the suite takes the longest */
};

/* A lone project's run in order, when all its modules have run once. */
struct order_check {
    uint32_t ms;     /* its expected duration; 0 if there is no such run */
    uint32_t failed; /* the tests that have failed so far; 0: unknown */
};

/* Adds the later runs that `more` knows of. */
static inline void repeats_add(struct repeats *self, struct repeats more)
{
    self->kinds |= more.kinds;
    self->failures = self->failures ? self->failures : more.failures;
    self->failed_count = more.failed_count ? more.failed_count : self->failed_count;
    self->startup_ms = more.startup_ms > self->startup_ms ? more.startup_ms : self->startup_ms;
    self->alike = more.alike ? more.alike : self->alike;
}

/* Appends a failure's message without the addresses and temporary paths that differ in each run. */
void repeats_put_stable(const char *message, struct buf *out);

#endif
