/* search: the JSON of GET /stress/<id> and its event stream. A search, or stress test, runs two
 * programs on generated inputs until they disagree. */
#ifndef NODE_REPORT_SEARCH_H
#define NODE_REPORT_SEARCH_H

#include "node/request/request.h"

/* Responds, after fetching the counterexample if another node has it. */
request_doc_fn search_respond;

/* GET /stress/<id>/request: responds with the programs and settings, as POST /stress takes them. */
request_doc_fn search_show_request;

/* Appends the JSON of `doc`, which must be a search. May be called from any thread. */
void search_put(const struct store *store, struct buf *text, const struct doc *doc);

/* Returns the result with the counterexample if its blob is missing or damaged on this node.
 * Otherwise, or if `doc` is not a search, returns NULL. */
const struct doc_rec *search_find_missing(const struct store *store, const struct doc *doc);

#endif
