/* self_check: finds out whether a failure was this node's, and rebuilds a sick node. health.h has
 * the steps. One check runs at a time, for all waiting requests of one environment. Callbacks come
 * from the loop, never from within a call. */
#ifndef NODE_PREPARE_SELF_CHECK_H
#define NODE_PREPARE_SELF_CHECK_H

#include "node/prepare/prepare.h"

struct self_check;

typedef void self_check_fn(void *arg, bool is_sound);

/* Borrows `host`. `changed` is called when the node falls sick, before any request is answered, and
 * when it is sound again. Returns owned. */
struct self_check *self_check_new(struct prepare_host *host, self_check_fn *changed, void *arg);

/* Drops the requests without their callbacks. The engine must be gone, and the host must be freed
 * before the loop runs again. */
void self_check_free(struct self_check *self_owned);

/* Requests a check that begins after this call. `prepared` must be idle, and is borrowed until
 * `done`. A damaged tree makes `is_sound` false, but not the node sick. */
void self_check_request(struct self_check *self, const struct prepared *prepared, bool wants_run,
                        self_check_fn *done, void *arg);

bool self_check_is_sick(const struct self_check *self);

#endif
