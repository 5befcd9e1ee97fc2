/* metrics_calls: the part of GET /metrics that is about scripts. */
#ifndef NODE_APPS_SCRIPTS_METRICS_CALLS_H
#define NODE_APPS_SCRIPTS_METRICS_CALLS_H

#include "node/metrics/exposition.h"
#include "node/request/backend.h"

/* Appends the families testmesh_call*. */
void metrics_put_calls(struct exposition *out, const struct backend *backend);

#endif
