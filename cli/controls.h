/* controls: the report on the control runs (GET /evaluation/<id>/check), for people. Pure. */
#ifndef CLI_CONTROLS_H
#define CLI_CONTROLS_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

/* `report` is borrowed, and may be any JSON value. */

/* Appends the warnings, a table of the tests, the marks of the controls and the verdict. `width`
 * is that of the screen; 0: none. */
void controls_put(const json_t *report, size_t width, bool colour, struct buf *out);

/* Returns the exit code of `testmesh check` (enum cli_exit). */
int controls_exit_code(const json_t *report);

#endif
