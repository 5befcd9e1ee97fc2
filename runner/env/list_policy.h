/* list_policy: what this node makes of a list's lines that are no plain requirement. Pure.
 *
 *   index    -i, --extra-index-url: nothing, where it is the one in force; a line of indexes.h,
 *            where the operator allows it; a note, where it is the public one or a mirror of it;
 *            else refused
 *   offer    "URL" or "URL REQUIREMENT", an index in the settings of a tool: used in the same
 *            cases. Else the URL alone costs a note, and the requirement is treated as `source`
 *   url      name @ https://…: a requirement, where URLs are allowed; else as `source`
 *   source   git+…, file:, ./x, x.whl: a note; refused where the request is strict
 *   syntax   what is no requirement: the same
 *   spare    any, in what goes beyond the list that counts: the same
 *   wrong    other options: refused */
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

/* Appends the list's requirements to `text`, and to `notes` a line for each row that came to
 * nothing. Errors: ERR_UNPROCESSABLE with the row's reason; the message has its file and line. */
int list_policy_apply(const struct list_policy *self, const struct describe_list *list,
                      struct buf *text, struct buf *notes, struct err *err) ERR_CHECKED;

#endif
