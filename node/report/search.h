/* search: a search for a counterexample as JSON. `doc` must be a search's. */
#ifndef NODE_REPORT_SEARCH_H
#define NODE_REPORT_SEARCH_H

#include "node/request/request.h"

/* Responds, after fetching the counterexample if another node has it. */
request_doc_fn search_respond;

/* Appends the JSON. In any thread. */
void search_put(const struct store *store, struct buf *text, const struct doc *doc);

/* The record with the counterexample, if its texts are missing or damaged; else NULL, also for an
 * evaluation of tests. */
const struct doc_rec *search_find_missing(const struct store *store, const struct doc *doc);

#endif
