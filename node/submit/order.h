/* order: makes a new evaluation sort after all known evaluations of the same name, even if the
 * clocks of the nodes disagree. Attempts at an assignment have the same rule in
 * node/apps/assignments/ledger.h. */
#ifndef NODE_SUBMIT_ORDER_H
#define NODE_SUBMIT_ORDER_H

#include "node/submit/submit.h"

/* Returns `order_ms` for a new request: 0 if its `created_ms` already puts it last. Compares names
 * as lists show them, after renaming. `backend` is a struct backend; for the loop's thread. */
uint64_t order_find(const void *backend, const struct doc_req *req);

/* Writes the ids of the evaluation `origin` and its reruns, newest first, and returns their number.
 * `backend` is as above. */
size_t order_list_series(const void *backend, uint64_t origin, uint64_t out[SERIES_MAX]);

/* Lists the classes with adjustments or points that `viewer` finds under `name`. */
void order_list_marked(const void *backend, const struct viewer *viewer, const char *name,
                       struct submit_marked *out);

#endif
