/* repeats: the reasons for which a module of a project's own tests runs more than once. */
#ifndef BASE_REPEATS_H
#define BASE_REPEATS_H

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
    uint32_t kinds;    /* a set of enum repeat */
    uint32_t failures; /* verdict_digest_failures() of the first run that failed; or 0 */
};

/* Adds the later runs that `more` knows of. */
static inline void repeats_add(struct repeats *self, struct repeats more)
{
    self->kinds |= more.kinds;
    self->failures = self->failures ? self->failures : more.failures;
}

#endif
