/* viewing: gets the view of an evaluation for a request that has to continue on the event loop, for
 * example to send a file or to store a change. Making a view marks the whole class, so that happens
 * in the pool.
 *
 * The view shows the document as it was at the start, without adjusted marks and running modules.
 * The evaluation may have changed or been deleted since. */
#ifndef NODE_REPORT_VIEWING_H
#define NODE_REPORT_VIEWING_H

#include "node/report/view.h"
#include "node/request/pending.h"

/* Called from the loop, unless the client has left. Borrows `view` for the call. */
typedef void viewing_handler_fn(const struct request *request, const struct view *view);

/* Takes a snapshot of `doc`, and passes the request on to `handler`, which responds. */
void viewing_handle(const struct request *request, const struct doc *doc, enum audience audience,
                    viewing_handler_fn *handler);

/* ---- for a request with a state of its own --------------------------------------------------- */

struct viewing;

/* Like viewing_handler_fn. It may end the request, or start another viewing. */
typedef void viewing_fn(struct viewing *self, const struct view *view);

/* The first field of the state. Its pending_kind must call viewing_fini(). */
struct viewing {
    struct pending pending;
    struct viewing_work *work; /* private; NULL unless a view is being made */
};

/* Builds the view of `doc` in the pool, and calls `then` on the event loop. The request must not be
 * waiting for anything else. */
void viewing_start(struct viewing *self, const struct doc *doc, enum audience audience,
                   viewing_fn *then);
pending_fn viewing_fini;

#endif
