/* resolve: turns a command's argument, such as a name or the start of an id, into the evaluation,
 * assignment or project that the user means. */
#ifndef CLI_RESOLVE_H
#define CLI_RESOLVE_H

#include "cli/verb.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

/* Finds an evaluation in `items`, which GET /evaluation lists newest first. `text` is an id or a
 * name, or a prefix of one, in any letter case; NULL means the newest. Of several with one name,
 * the newest wins. If none matches, `text` may be a repository: NAME, OWNER/NAME or
 * HOST/OWNER/NAME. Returns the id, borrowed from `items`, or NULL. Does no I/O. Errors:
 * ERR_NOT_FOUND; ERR_INVALID if the text matches different names, ids or repositories. */
const char *resolve_in_list(const json_t *items, const char *text, struct err *err) ERR_CHECKED;

/* Like resolve_in_list(), among a node's latest thousand evaluations; a complete id may be older. A
 * name or NULL selects only among the evaluations of the staff and of the caller. Assignments are
 * candidates too, and win over an evaluation of the same name. If --node was a link to an
 * evaluation, NULL means that one.
 *
 * Prints the name and date of a linked or locally stored evaluation to standard error. Returns the
 * id, owned, or NULL. If `http` is NULL, returns NULL and leaves `err` unchanged. */
char *resolve_evaluation(struct http_client *http, const struct verb_shared *shared,
                         const char *text, struct err *err) ERR_CHECKED;

/* Like resolve_evaluation(), but always prints its choice if `text` is NULL. An exported file does
 * not show which evaluation it came from. */
char *resolve_for_export(struct http_client *http, const struct verb_shared *shared,
                         const char *text, struct err *err) ERR_CHECKED;

/* Returns the owned id of the assignment that `text` (not NULL) names, or NULL with `err` set. */
char *resolve_assignment(struct http_client *http, const char *text, struct err *err) ERR_CHECKED;

/* Like resolve_evaluation(), but a dry run finds only assignments. */
char *resolve_for_edit(struct http_client *http, const struct verb_shared *shared, const char *text,
                       bool is_dry_run, struct err *err) ERR_CHECKED;

/* Returns the owned project name of the student that `text` means, if `id` is an assignment with
 * such a student; otherwise a copy of `text`, for the node to look up. Returns NULL after an HTTP
 * error, or with ERR_INVALID if several students match. If `id` is NULL, returns NULL and leaves
 * `err` unchanged. */
char *resolve_project(struct http_client *http, const char *id, const char *text,
                      struct err *err) ERR_CHECKED;

#endif
