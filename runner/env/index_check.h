/* index_check: reports on the package indexes that a node would use, for `testmesh doctor`. */
#ifndef ENV_INDEX_CHECK_H
#define ENV_INDEX_CHECK_H

#include "proto/base/buf.h"

/* Asks each index of this process's environment for pytest, and blocks for up to 5 s on each.
 * Appends a line without secrets for each index and each ignored setting. Returns true if all
 * indexes work and nothing is ignored. */
bool index_check(struct buf *lines);

/* Returns env_settings_explain_pip_risk() for this process's environment: static, or NULL. */
const char *index_check_pip_risk(void);

#endif
