/* edit: sends a staff edit of an assignment, or its dry run, and shows whose marks it changes. */
#ifndef CLI_EDIT_H
#define CLI_EDIT_H

#include "cli/client.h"

#define EDIT_DRY_RUN_ROW(type_)                                                                    \
    {                                                                                              \
        .flag = "dry-run", .type = OPT_BOOL,                                                       \
        .help = "Show whose marks in the assignment would change, and change nothing",             \
        .offset = offsetof(type_, is_dry_run)                                                      \
    }

/* Sends `request`, whose path begins below the assignment `id`, to the route of its dry run, and
 * prints the notes and the changes. Errors: the edit's own errors; ERR_INVALID if the node is too
 * old. */
int edit_preview(struct http_client *http, const char *id, struct http_request request,
                 struct err *err) ERR_CHECKED;

/* Prints the changes and the notes of an edit that was made. `response` may be any JSON value; that
 * of an older node has no changes. */
void edit_print(const json_t *response);
void edit_print_notes(const json_t *response);

#endif
