/* list_policy: decides, before an environment is built, what happens to the lines of a project's
 * requirements that are not plain requirements. Each such line is a "row" of one of these kinds. No
 * I/O.
 *
 *   index   -i or --extra-index-url. Ignored if it is the node's own index, ignored with a note
 *           if it is PyPI or a mirror, used if the operator allows it, and otherwise refused.
 *   offer   "URL" or "URL REQUIREMENT": an index in a tool's settings. Accepted in the same cases.
 *           Otherwise a URL alone gets a note, and a requirement is treated like `source`.
 *           In strict mode, or if the list `checks_hashes`, a namesake replaces a package of a
 *           lock only if it has its hash.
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

struct list_policy {
    const struct env_settings *settings;
    const struct opt_list *allowed_indexes; /* may be NULL */
    bool needs_all;
};

/* A requirements list after the node's policy is applied. Zero the struct before use. */
struct list_texts {
    struct buf requirements, constraints;
    struct buf notes;   /* a line for each index that is dropped */
    struct buf changes; /* a line for each requirement that is dropped or replaced */
    const struct describe_row **dropped; /* the rows that are left out; they borrow from the list */
    size_t dropped_count, dropped_capacity;
    bool lacks_source;    /* a row was refused, or must meet its hashes, because of its origin */
    bool has_torch_index; /* the project names PyTorch's index, and may use it */
};

void list_texts_fini(struct list_texts *self);
#define owned_list_texts __attribute__((cleanup(list_texts_fini))) struct list_texts

/* Fills `out`. Errors: ERR_UNPROCESSABLE for a refused row, with its reason, file and line. */
int list_policy_apply(const struct list_policy *self, const struct describe_list *list,
                      struct list_texts *out, struct err *err) ERR_CHECKED;

#endif
