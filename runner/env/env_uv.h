/* env_uv: gives jobs access to uv, the package installer that the store of environments uses. */
#ifndef ENV_ENV_UV_H
#define ENV_ENV_UV_H

#include "runner/env/env.h"

#define ENV_UV "/opt/uv/uv" /* the path of uv inside a sandbox */

/* Returns uv's path on the host (`source`) and its path for a job, both borrowed. `source` is NULL
 * if the store uses pip. */
struct env_bind env_store_uv(const struct env_store *self);

#endif
