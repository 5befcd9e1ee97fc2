/* evaluation: long polling. A request with ?wait= is held until its evaluation or stress test has a
 * final result. */
#ifndef NODE_REPORT_EVALUATION_H
#define NODE_REPORT_EVALUATION_H

#include "node/request/request.h"

/* Responds with the document `id` when it is final, after `seconds` (1 to WAIT_MAX_S), or when the
 * node drains. With `cancels`, the evaluation is cancelled if the client disconnects; that is for
 * evaluations whose id nobody else knows. */
void evaluation_wait(const struct request *request, uint64_t id, int64_t seconds, bool cancels);

/* Responds now to the requests that wait for `id`, or to all waiting requests if `id` is 0. */
void evaluation_end_waits(struct backend *backend, uint64_t id);

#endif
