/* state: the state of the assignments application on one node. app.c opens and closes it. */
#ifndef NODE_APPS_ASSIGNMENTS_STATE_H
#define NODE_APPS_ASSIGNMENTS_STATE_H

#include "node/request/app.h"

struct assignments_state {
    struct classes *classes;   /* owned: the known assignments and their attempts */
    struct remarker *remarker; /* owned: the timer that runs attempts again */
};

#define ASSIGNMENTS_APP_NAME "assignments"

static inline struct assignments_state *assignments_state_of(const struct backend *backend)
{
    return app_state(backend, ASSIGNMENTS_APP_NAME);
}

#endif
