/* state: the state of the scripts application on one node. app.c opens and closes it. */
#ifndef NODE_APPS_SCRIPTS_STATE_H
#define NODE_APPS_SCRIPTS_STATE_H

#include "node/request/app.h"

struct scripts_state {
    struct call_host *calls; /* owned: the scripts that run or wait */
    size_t form_bytes;       /* the memory that all forms of POST /execute hold now */
};

#define SCRIPTS_APP_NAME "scripts"

static inline struct scripts_state *scripts_state_of(const struct backend *backend)
{
    return app_state(backend, SCRIPTS_APP_NAME);
}

#endif
