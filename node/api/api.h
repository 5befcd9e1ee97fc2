/* api: the route table, and the backend (node/request/backend.h) that its handlers use. */
#ifndef NODE_API_API_H
#define NODE_API_API_H

#include "node/request/request.h"

/* Returns owned. It is the `arg` of the server, whose routes are `routes`, whose `authorize` is
 * request_authorize() and whose `answered` is metrics_answered(). */
struct backend *api_new(const struct backend_config *config);

/* The server and the pool must have stopped. NULL is fine. */
void api_free(struct backend *self_owned);

/* From now on /readyz is 503, and other nodes lead the submissions that arrive here. */
void api_drain(struct backend *self);

/* Call when the server stops listening. Waits get the current state, and event streams end. */
void api_close(struct backend *self);

#endif
