/* list_policy: decides, before an environment is built, what happens to the lines of a project's
 * requirements that are not plain requirements. Each such line is a "row" of one of these kinds. No
 * I/O.
 *
 *   index   -i or --extra-index-url. Ignored if it is the node's own index, ignored with a note
 *           if it is PyPI or a mirror, used if the operator allows it, and otherwise refused.
 *   offer   "URL" or "URL REQUIREMENT": an index in a tool's settings. Accepted in the same cases.
 *           Otherwise a URL alone gets a note, and a requirement is treated like `source`.
 *   source  git+…, file:, ./x or x.whl. Left out with a note, or refused in strict mode.
 *   url     name @ https://…. Treated like `source`.
 *   syntax  A line that cannot be parsed. Treated like `source`.
 *   spare   Any such line outside of the main list. Like `source`, unless it is an allowed index.
 *   wrong   Any other option. Refused. */
#ifndef ENV_LIST_POLICY_H
#define ENV_LIST_POLICY_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "runner/env/describe.h"
#include "runner/env/indexes.h"
#include "runner/env/settings.h"

#include <stdbool.h>

struct list_policy {
    const struct env_settings *settings;
    const struct opt_list *allowed_indexes; /* may be NULL */
    bool is_strict;
};

/* Appends the list's requirements to `text`, and a line for each dropped row to `notes`. Errors:
 * ERR_UNPROCESSABLE for a refused row, with its reason, file and line. */
int list_policy_apply(const struct list_policy *self, const struct describe_list *list,
                      struct buf *text, struct buf *notes, struct err *err) ERR_CHECKED;

#endif
