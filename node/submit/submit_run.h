/* submit_run: the options of a submission that its document stores, read and checked by the
 * table of node/doc/doc_options.h. Pure. */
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

/* Says whether a node of an earlier release would misread the request. */
bool submit_run_needs_rules(const struct doc_req *req);

/* Returns the name of an option, or of an instructor's key, that needs recipes; or NULL. */
const char *submit_run_find_recipe_key(const struct doc_req *req);

/* Checks the options against the instructor's tests, if the request has any. Errors:
 * ERR_UNPROCESSABLE "bad-option". */
int submit_run_check(const struct doc_req *req, struct err *err) ERR_CHECKED;

#endif
