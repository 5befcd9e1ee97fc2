/* worksheet: implements `testmesh export --into`, which writes marks into a worksheet, the table of
 * students from a learning platform. It also has two helpers for other downloads. */
#ifndef CLI_WORKSHEET_H
#define CLI_WORKSHEET_H

#include "cli/http.h"
#include "proto/base/json.h"

struct worksheet_options {
    const char *file;   /* the worksheet */
    const char *output; /* the file for the result; NULL replaces `file` */
    const char *column; /* the title of the column for marks; if NULL, the node finds it */
    const char *out_of; /* the maximum mark; NULL: the worksheet's */
    const char *groups; /* the file with Canvas's export of a group set; or NULL */
    bool keeps_marks;
    bool is_forced;         /* the node's data may be stale */
    const json_t *document; /* the evaluation's JSON; the caller has printed its warnings */
};

/* Has the node fill in the worksheet, writes it, and reports on standard error. Before `file` is
 * replaced, it is copied to a new file beside it. Appends the maximum mark to `out_of` if the node
 * states it. Errors: ERR_UNPROCESSABLE if no mark was filled in, ERR_INVALID if Canvas's gradebook
 * would replace `file`; nothing is written then. */
int worksheet_fill_in(struct http_client *http, const char *id,
                      const struct worksheet_options *self, struct buf *out_of,
                      struct err *err) ERR_CHECKED;

/* Appends an escaped query parameter to `path`, after "?" or "&". Does nothing if `value` is
 * NULL. */
void worksheet_add_query(struct buf *path, const char *name, const char *value);

/* Replaces a regular file atomically, with the permissions `mode`. Anything else, such as a device,
 * a pipe or a symbolic link, is written to and stays what it is. */
int worksheet_save(const char *file, const struct buf *body, mode_t mode,
                   struct err *err) ERR_CHECKED;

/* Writes `body` to `file`, or to standard output for NULL and "-". An existing file keeps its
 * permissions; a new one is private. */
int worksheet_write(const char *file, const struct buf *body, struct err *err) ERR_CHECKED;

#endif
