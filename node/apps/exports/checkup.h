/* checkup: an instructor's tests as the controls see them, and whether they can be trusted. Pure.
 */
#ifndef NODE_APPS_EXPORTS_CHECKUP_H
#define NODE_APPS_EXPORTS_CHECKUP_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* Writes the fields "ok", "problems", "points", "empty", "solution" and "tests" of
 * GET /evaluation/<id>/check into the object at hand. The summary has controls. */
void checkup_put(struct json_out *out, const struct summary *summary);

#endif
