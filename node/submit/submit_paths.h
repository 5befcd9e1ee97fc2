/* submit_paths: the option `paths` of a submission: which test modules run. Pure. */
#ifndef NODE_SUBMIT_SUBMIT_PATHS_H
#define NODE_SUBMIT_SUBMIT_PATHS_H

#include "node/doc/doc.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

/* Reads a list of files and folders, each as people write it: "./tests/", "tests\test_a.py". `out`
 * gets them as they are in a project, in `arena`. Errors: ERR_UNPROCESSABLE "bad-option". */
int submit_paths_read(struct doc_words *out, struct arena *arena, const json_t *list,
                      struct err *err) ERR_CHECKED;

#endif
