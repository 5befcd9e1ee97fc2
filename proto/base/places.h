/* places: the rule by which users share a few places for work that may hang, such as installers or
 * clones. A user who holds none goes first, and may take one place beyond their number. So one
 * user's work never stops everybody. Pure. */
#ifndef BASE_PLACES_H
#define BASE_PLACES_H

#include <stddef.h>
#include <stdint.h>

#define PLACES_FURTHER 1

/* In ascending order of precedence. */
enum places_turn { PLACES_WAIT, PLACES_IN_ORDER, PLACES_FIRST };

/* Returns the turn of work that wants one of `size` places, while `used` are taken. Its user is
 * `submitter`, where 0 is the node itself or an unknown user, and gets no further place. */
static inline enum places_turn places_turn(size_t size, size_t used, uint64_t submitter,
                                           bool holds_any)
{
    if (submitter != 0 && !holds_any && used < size + PLACES_FURTHER)
        return PLACES_FIRST;
    return used < size ? PLACES_IN_ORDER : PLACES_WAIT;
}

#endif
