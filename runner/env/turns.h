/* turns: decides which request gets the next installer. Pure.
 *
 * Users share the installers as proto/base/places.h says, and a whole assignment is one user. When
 * it is an assignment's turn, a student who has no installer goes first. */
#ifndef RUNNER_ENV_TURNS_H
#define RUNNER_ENV_TURNS_H

#include <stddef.h>
#include <stdint.h>

struct turns_user {
    uint64_t id;      /* a submitter as in places_turn(), or an assignment */
    uint64_t student; /* of that assignment, or 0 */
};

/* A request whose environment is being built, or waits for an installer. */
struct turns_request {
    struct turns_user user;
    bool is_building;
    uint64_t queued_ms; /* of its environment */
};

/* Returns the index of the request to build now, or `count` if none may start. `requests` are in
 * order of arrival, and `used` of `size` installers are busy. */
size_t turns_choose(const struct turns_request *requests, size_t count, size_t size, size_t used);

#endif
