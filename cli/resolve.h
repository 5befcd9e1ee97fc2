/* resolve: the evaluation that a user means. */
#ifndef CLI_RESOLVE_H
#define CLI_RESOLVE_H

#include "cli/verb.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

/* Finds it among `items`, the newest first, as GET /evaluation lists them. `text` is a name, or the
 * beginning of an id or a name, in any letter case; NULL means the newest. Of several with one name
 * the newest is meant. Returns its id, borrowed from `items`, or NULL. Errors: ERR_NOT_FOUND, and
 * ERR_INVALID when the text fits different names or ids. Pure. */
const char *resolve_in_list(const json_t *items, const char *text, struct err *err) ERR_CHECKED;

/* The same among the latest thousand of a node. A name or NULL selects only among the evaluations
 * of the staff and of the caller. A whole id needs no list, and may be older. Assignments are
 * candidates too, and win over an evaluation of the same name. NULL means the evaluation of a link
 * in `shared`, if there is one. Prints the name and date of a linked or locally stored evaluation
 * to standard error. Returns the id, owned, or NULL; also NULL, with `err` as it is, without
 * `http`. */
char *resolve_evaluation(struct http_client *http, const struct verb_shared *shared,
                         const char *text, struct err *err) ERR_CHECKED;

/* The same among the assignments alone; `text` is not NULL. */
char *resolve_assignment(struct http_client *http, const char *text, struct err *err) ERR_CHECKED;

/* Returns owned: the project of the student that `text` means, if `id` is an assignment and has
 * such a student; else a copy of `text`, for the node to look up. Returns NULL with ERR_INVALID if
 * several students fit, or with an HTTP error; also NULL, with `err` as it is, without `id`. */
char *resolve_project(struct http_client *http, const char *id, const char *text,
                      struct err *err) ERR_CHECKED;

#endif
