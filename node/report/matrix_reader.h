/* matrix_reader: builds the table of every test's outcome in every project (node/marks/matrix.h),
 * for GET .../matrix and for exports. Parsed outcomes are cached between requests. */
#ifndef NODE_REPORT_MATRIX_READER_H
#define NODE_REPORT_MATRIX_READER_H

#include "node/marks/matrix.h"
#include "node/report/reader.h"

/* Responds, in the pool's thread. The arguments are borrowed for the call. */
typedef void matrix_respond_fn(struct http_exchange *x, struct view *view,
                               const struct matrix *matrix, const void *arg);

/* Builds the matrix and calls `respond`, or responds with an error. The viewer must not be a
 * student. `recipient` is the audience for whom the report is made. `arg_owned` is passed to
 * `respond` and later to free(); it may be NULL. */
void matrix_read(const struct request *request, const struct doc *doc, enum audience recipient,
                 matrix_respond_fn *respond, void *arg_owned);

#endif
