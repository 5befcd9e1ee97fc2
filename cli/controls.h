/* controls: formats the report of `testmesh check` (GET /evaluation/<id>/check). The report is
 * about the control runs, which try an instructor's tests on an empty project and on the model
 * solution. Does no I/O. */
#ifndef CLI_CONTROLS_H
#define CLI_CONTROLS_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

/* `report` is borrowed, and may be any JSON value. */

/* Appends the warnings, a table of the tests, the marks of the control runs and the verdict.
 * `width` is the terminal's width in columns, or 0 if the output is not a terminal. */
void controls_put(const json_t *report, size_t width, bool colour, struct buf *out);

/* Returns the exit code of `testmesh check` (enum cli_exit). */
int controls_exit_code(const json_t *report);

#endif
