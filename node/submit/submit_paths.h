/* submit_paths: parses the option `paths` of a submission, which selects the test modules to
 * run. */
#ifndef NODE_SUBMIT_SUBMIT_PATHS_H
#define NODE_SUBMIT_SUBMIT_PATHS_H

#include "node/doc/doc.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

/* Parses a JSON list of files and folders, accepting forms such as "./tests/" and
 * "tests\test_a.py". `out` gets normalized paths relative to the project, allocated in `arena`.
 * Errors: ERR_UNPROCESSABLE "bad-option". */
int submit_paths_read(struct doc_words *out, struct arena *arena, const json_t *list,
                      struct err *err) ERR_CHECKED;

#endif
