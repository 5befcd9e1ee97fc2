/* repeats: the reasons for which a test module runs more than once. */
#ifndef BASE_REPEATS_H
#define BASE_REPEATS_H

#include <stdint.h>

/* A suite stays in one process until its tests have run this long (`run_length.own_ms`). */
#define REPEATS_WHOLE_MS        3000
#define REPEATS_WHOLE_MARKED_MS 60000 /* in work that is marked */

/* The bits are stored and sent, so they never change. */
enum repeat {
    REPEAT_ALONE = 1,    /* it failed among other modules */
    REPEAT_SLOW = 2,     /* only in stored results: it held other modules up, and began again */
    REPEAT_IN_ORDER = 4, /* only in stored results: it failed without the modules before it */
    REPEAT_LOAD = 8,     /* the machine disturbed it */
    REPEAT_LOST = 16,    /* an earlier run was lost with its node or process */
    /* No reason, and never stored: the earlier modules run before the repeat, without results. */
    REPEAT_FROM_START = 32,
};

/* The runs of a module so far. */
struct repeats {
    uint32_t kinds;    /* a set of enum repeat */
    uint32_t failures; /* verdict_digest_failures() of the first run that failed; or 0 */
};

/* A run's share of the time that its suite takes in one process, without waits for a CPU. */
struct run_length {
    uint32_t own_ms;     /* of its tests; the suite takes the sum of these */
    uint32_t startup_ms; /* only in stored results: of pytest's start and of session fixtures */
};

/* Adds the later runs that `more` knows of. */
static inline void repeats_add(struct repeats *self, struct repeats more)
{
    self->kinds |= more.kinds;
    self->failures = self->failures ? self->failures : more.failures;
}

#endif
