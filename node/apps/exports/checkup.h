/* checkup: reports whether an instructor's tests can be trusted, from their control runs: an empty
 * project must not get full marks, and the model solution must. Pure. */
#ifndef NODE_APPS_EXPORTS_CHECKUP_H
#define NODE_APPS_EXPORTS_CHECKUP_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* Writes the fields "ok", "problems", "points", "empty", "solution" and "tests" of GET
 * /evaluation/<id>/check into an open object. The summary must have control runs. */
void checkup_put(struct json_out *out, const struct summary *summary);

#endif
