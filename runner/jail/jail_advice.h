/* jail_advice: remedies for the operator when no sandbox can be created. Pure. */
#ifndef RUNNER_JAIL_JAIL_ADVICE_H
#define RUNNER_JAIL_JAIL_ADVICE_H

#include "proto/base/buf.h"

/* Appends the remedy for `problem`, a message of bubblewrap or the kernel, in lines without a final
 * line end. `program` is the absolute path of this binary. */
void jail_advise(const char *problem, const char *program, bool is_in_kubernetes, struct buf *out);

/* Appends an AppArmor profile that lets `program` (an absolute path) and its children use user
 * namespaces. Each path has a profile name of its own, so that installations do not replace each
 * other's. */
void jail_put_apparmor(const char *program, struct buf *out);

#endif
