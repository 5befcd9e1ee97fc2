/* captured: formats the end of a failed test's log and output for a terminal. Pure.
 *
 * `test` is an item of the API's list of tests, or NULL. Empty lines, colours, and the frames of
 * Python's tracebacks that are outside of the project are left out. */
#ifndef CLI_CAPTURED_H
#define CLI_CAPTURED_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

/* Returns the number of lines that captured_put() needs to show everything. */
size_t captured_count_lines(const json_t *test);

/* Appends at most `lines_max` indented lines: a title and the last lines for each of the log,
 * stdout and stderr, which share the room evenly. Returns whether no line with text is missing. */
bool captured_put(const json_t *test, size_t lines_max, struct buf *out);

#endif
