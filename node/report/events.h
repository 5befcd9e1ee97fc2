/* events: the life cycle of the streams of GET /evaluation/<id>/events. report.c calls these
 * functions when an evaluation finishes, and when the node drains or stops. */
#ifndef NODE_REPORT_EVENTS_H
#define NODE_REPORT_EVENTS_H

#include "node/request/backend.h"

/* Sends the last events of an evaluation that has become final. */
void events_final(struct backend *backend, uint64_t id);

/* Ends all streams without an `end` event, so that the clients ask another node. */
void events_end_all(struct backend *backend);

/* Frees the state of all watched evaluations. The HTTP server and the pool must have stopped. */
void events_free_all(struct backend *backend);

#endif
