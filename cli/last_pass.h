/* last_pass: says how failed repositories differ from their last run that passed. */
#ifndef CLI_LAST_PASS_H
#define CLI_LAST_PASS_H

#include "cli/http.h"
#include "cli/result.h"

/* Asks the node, and appends a section for each of the first failed repositories. Appends nothing
 * for one that has not passed before. */
void last_pass_put(struct http_client *http, const struct result *result, struct buf *out);

#endif
