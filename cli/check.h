/* check: the report on an instructor's tests, for the commands that send tests. */
#ifndef CLI_CHECK_H
#define CLI_CHECK_H

#include "cli/verb.h"

/* Appends the JSON of the field `options`. Zero and NULL are left out. */
void check_put_options(uint64_t test_timeout_ms, int64_t scale, const char *python,
                       bool trusts_tests, struct buf *out);

/* Waits for the control runs of an evaluation that the node has accepted, and prints their report.
 * Returns the exit code of `testmesh check`. `has_shown_remarks`: the caller has printed them. */
int check_follow(struct http_client *http, const char *id, const struct verb_shared *shared,
                 bool has_shown_remarks);

#endif
