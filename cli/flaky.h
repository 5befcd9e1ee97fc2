/* flaky: tests that passed and failed with the same files, for people. */
#ifndef CLI_FLAKY_H
#define CLI_FLAKY_H

#include "cli/http.h"
#include "proto/base/json.h"

/* Asks a node for those of an evaluation. Returns owned {"items": […]}, or NULL. */
json_t *flaky_get(struct http_client *http, const char *id, struct err *err) ERR_CHECKED;

/* Appends a line for each of the first `most` items, and how many more there are. */
void flaky_put(const json_t *items, size_t max_items, struct buf *out);

#endif
