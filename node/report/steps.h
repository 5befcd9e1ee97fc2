/* steps: tells what an unfinished evaluation is doing before its tests run, and what it waits for.
 */
#ifndef NODE_REPORT_STEPS_H
#define NODE_REPORT_STEPS_H

#include "node/host/host.h"
#include "proto/base/json.h"

/* Writes the fields "step", "wait" and "preparation", each only where it applies. They may quote a
 * project's output, so they are not for students. */
void steps_put(struct json_out *out, const struct summary *summary, const struct host_live *live);

#endif
