/* edit: shows whose marks an edit of an assignment has changed, or would change with --dry-run.
 * Used by the commands `assignment`, `criteria` and `adjust`. */
#ifndef CLI_EDIT_H
#define CLI_EDIT_H

#include "cli/client.h"

#define EDIT_DRY_RUN_LINE "dry run: nothing was changed\n"

#define EDIT_DRY_RUN_ROW(type_)                                                                    \
    {.flag = "dry-run",                                                                            \
     .type = OPT_BOOL,                                                                             \
     .help = "Show whose marks in the assignment would change, and change nothing",                \
     .offset = offsetof(type_, is_dry_run)}

/* Sends `request`, whose path is relative to the evaluation or assignment `id`. Returns the owned
 * response, or NULL. */
json_t *edit_send(struct http_client *http, const char *id, struct http_request request,
                  struct err *err) ERR_CHECKED;

/* Sends `request` as a dry run, and prints the changes and notes. The request's path is relative to
 * the assignment `id`. Errors: the same as for the real edit. */
int edit_preview(struct http_client *http, const char *id, struct http_request request,
                 struct err *err) ERR_CHECKED;

/* Prints the changed marks and the notes in the node's response to an edit. `response` may be any
 * JSON value. */
void edit_print(const json_t *response);
void edit_print_notes(const json_t *response);

#endif
