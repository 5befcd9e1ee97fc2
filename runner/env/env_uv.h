/* env_uv: the uv of a store of environments, for the sandboxes that run it. */
#ifndef ENV_ENV_UV_H
#define ENV_ENV_UV_H

#include "runner/env/env.h"

#define ENV_UV "/opt/uv/uv" /* in a jail */

/* Returns the program and its path for a job, borrowed. `source` is NULL if the store uses pip. */
struct env_bind env_store_uv(const struct env_store *self);

#endif
