/* check: the parts of `testmesh check` that `testmesh assignment` also uses when it uploads an
 * instructor's tests. A node checks such tests with control runs: on an empty project, and on the
 * model solution. */
#ifndef CLI_COMMANDS_CHECK_H
#define CLI_COMMANDS_CHECK_H

#include "cli/verb.h"

/* Appends the JSON for the upload's form field "options". Arguments that are zero or NULL are
 * omitted. */
void check_put_options(uint64_t test_timeout_ms, int64_t scale, const char *python,
                       bool trusts_tests, struct buf *out);

/* Waits for the control runs of the accepted evaluation `id`, and prints their report. Omits the
 * node's remarks on the upload if `has_shown_remarks`. Returns the exit code of `testmesh
 * check`. */
int check_follow(struct http_client *http, const char *id, const struct verb_shared *shared,
                 bool has_shown_remarks);

#endif
