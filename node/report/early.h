/* early: adds `test` events to an event stream that was opened with ?early=1. They report failed
 * tests before their module has finished, and come from the nodes that run the tests
 * (node/eval/early_failures.h). */
#ifndef NODE_REPORT_EARLY_H
#define NODE_REPORT_EARLY_H

#include "node/request/request.h"

struct early;

/* Starts sending the failures of `eval` to `request->x`, whose stream must have begun. The events
 * are sent later, from the event loop. The caller owns the result. */
struct early *early_start(const struct request *request, uint64_t eval, bool has_turns);

/* Stops polling and frees the state. Must be called before the stream ends. Accepts NULL. */
void early_stop(struct early *self_owned);

#endif
