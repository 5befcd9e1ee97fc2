#include "runner/env/turns.h"

#include "proto/base/places.h"

/* With `user.student` 0, the installers of all of an assignment's students count. */
static bool has_installer(const struct turns_request *requests, size_t count,
                          struct turns_user user)
{
    for (const struct turns_request *at = requests; at < requests + count; at++)
        if (at->is_building && at->user.id == user.id &&
            (user.student == 0 || at->user.student == user.student))
            return true;
    return false;
}

static size_t choose_among_users(const struct turns_request *requests, size_t count, size_t size,
                                 size_t used)
{
    size_t oldest = count;
    for (size_t i = 0; i < count; i++) {
        if (requests[i].is_building)
            continue;
        const struct turns_user user = {.id = requests[i].user.id};
        enum places_turn turn =
            places_turn(size, used, user.id, has_installer(requests, count, user));
        if (turn == PLACES_FIRST)
            return i;
        if (turn == PLACES_IN_ORDER &&
            (oldest == count || requests[i].queued_ms < requests[oldest].queued_ms))
            oldest = i;
    }
    return oldest;
}

size_t turns_choose(const struct turns_request *requests, size_t count, size_t size, size_t used)
{
    size_t chosen = choose_among_users(requests, count, size, used);
    if (chosen == count || requests[chosen].user.student == 0)
        return chosen;
    for (size_t i = 0; i < count; i++)
        if (!requests[i].is_building && requests[i].user.id == requests[chosen].user.id &&
            !has_installer(requests, count, requests[i].user))
            return i;
    return chosen;
}
