/* self_check: finds out whether a suspicious failure was this node's fault. The executor requests a
 * check before it reports such a failure. A node that fails the check is sick, and rebuilds its
 * files until it is sound again; health.h has the steps.
 *
 * A check also tells the store of environments if pytest cannot start in one, and is the trial of
 * its renewals (env_trial_fn).
 *
 * One check runs at a time, for all waiting requests of one environment. Callbacks come from the
 * event loop, never from within a call. */
#ifndef NODE_PREPARE_SELF_CHECK_H
#define NODE_PREPARE_SELF_CHECK_H

#include "node/prepare/prepare.h"

struct self_check;

typedef void self_check_fn(void *arg, bool is_sound);

/* Borrows `host`. `changed` is called when the node falls sick, before any request is answered, and
 * when it is sound again. Returns owned. */
struct self_check *self_check_new(struct prepare_host *host, self_check_fn *changed, void *arg);

/* Drops the requests without their callbacks. The engine that runs jobs must have been freed, and
 * the host must be freed before the loop runs again. */
void self_check_free(struct self_check *self_owned);

/* Requests a check that begins after this call; `wants_run` asks for a trial run of pytest, too.
 * `prepared` must be idle, and is borrowed until `done`. Damage in the project's cached files makes
 * `is_sound` false, but does not make the node sick. */
void self_check_request(struct self_check *self, const struct prepared *prepared, bool wants_run,
                        self_check_fn *done, void *arg);

bool self_check_is_sick(const struct self_check *self);

#endif
