/* submit_run: parses and validates the options that say how a submission's tests run, such as
 * pytest's arguments. The document stores them, and node/doc/doc_options.h describes them in a
 * table. It does no I/O. */
#ifndef NODE_SUBMIT_SUBMIT_RUN_H
#define NODE_SUBMIT_SUBMIT_RUN_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

/* Reads one option into `out`, with its texts in `arena`. Errors: ERR_NOT_FOUND, without setting
 * `err`, for an unknown name; ERR_UNPROCESSABLE "bad-option". */
int submit_run_read(struct doc_options *out, struct arena *arena, const char *name,
                    const json_t *value, struct err *err) ERR_CHECKED;

/* Appends the names of the options that a submission can set, each followed by a space. */
void submit_run_put_names(struct buf *out);

/* Checks the options against the instructor's tests, if the request has any. Errors:
 * ERR_UNPROCESSABLE "bad-option". */
int submit_run_check(const struct doc_req *req, struct err *err) ERR_CHECKED;

#endif
