/* lookup: gets the newest version of a document from the mesh, and checks the request's access to
 * it. A document that the viewer may not see gets the same response as one that does not exist.
 * An application may show one of its own documents as an evaluation (`find_doc` in app.h). */
#ifndef NODE_REQUEST_LOOKUP_H
#define NODE_REQUEST_LOOKUP_H

#include "node/request/request.h"

/* Handlers of routes with ":id" and with ":search". They call `with_doc` of the route, or respond
 * with a problem. `?for=students` selects the student's view of an evaluation. */
http_handler_fn lookup_evaluation;
http_handler_fn lookup_search;

/* The handler of routes that show many documents. It calls `when_fresh` of the route when this node
 * has the changes that other nodes have shown (host_refresh()). */
http_handler_fn lookup_fresh;

/* Looks up the document `id` and passes it to `then`, possibly before returning, or responds with
 * an error. */
void lookup_id(const struct request *request, uint64_t id, request_doc_fn *then);

/* Returns whether the request's route is about searches (stress tests), not evaluations. */
bool lookup_is_search(const struct request *request);

#endif
