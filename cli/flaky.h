/* flaky: fetches and formats an evaluation's flaky tests, which both passed and failed with the
 * same files. They are shown after a run and by `testmesh tests`. */
#ifndef CLI_FLAKY_H
#define CLI_FLAKY_H

#include "cli/http.h"
#include "proto/base/json.h"

/* Fetches the flaky tests of evaluation `id`. Returns an owned {"items": […]}, or NULL with `err`
 * set. */
json_t *flaky_get(struct http_client *http, const char *id, struct err *err) ERR_CHECKED;

/* Appends a line for each of the first `max_items` tests, then the number of the others. */
void flaky_put(const json_t *items, size_t max_items, struct buf *out);

/* Appends a line for each of the response's "passed_in_repeat". */
void flaky_put_modules(const json_t *modules, struct buf *out);

#endif
