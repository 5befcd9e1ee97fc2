/* matrix_reader: the outcome of every test of every project (node/marks/matrix.h), for a request.
 * A node reads each list of tests once, and caches its outcomes. */
#ifndef NODE_REPORT_MATRIX_READER_H
#define NODE_REPORT_MATRIX_READER_H

#include "node/marks/matrix.h"
#include "node/report/reader.h"

/* Responds, in the pool's thread. The arguments are borrowed for the call. */
typedef void matrix_respond_fn(struct http_exchange *x, struct view *view,
                               const struct matrix *matrix, const void *arg);

/* Calls `respond`, or responds with a problem. The viewer must not be a student; `recipient` is
 * that of reader.h. `arg_owned` may be NULL, and is released with free(). */
void matrix_read(const struct request *request, const struct doc *doc, enum audience recipient,
                 matrix_respond_fn *respond, void *arg_owned);

#endif
