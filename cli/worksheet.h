/* worksheet: fills in a course's own grading worksheet. */
#ifndef CLI_WORKSHEET_H
#define CLI_WORKSHEET_H

#include "cli/http.h"
#include "proto/base/json.h"

struct worksheet_options {
    const char *file;   /* the worksheet */
    const char *output; /* where the filled-in one goes; NULL: `file` */
    const char *column; /* of the marks; NULL: the node finds it */
    const char *out_of; /* the maximum mark; NULL: the worksheet's */
    const char *groups; /* the file with Canvas's export of a group set; or NULL */
    bool keeps_marks;
    const json_t *document; /* of the evaluation; the caller has printed its warnings */
};

/* Has the node fill in the worksheet, writes it, and reports on standard error. Before `file` is
 * replaced, it is copied to a new file beside it. Appends the maximum mark to `out_of` if the node
 * states it. Errors: ERR_UNPROCESSABLE if no mark was filled in; nothing is written then. */
int worksheet_fill_in(struct http_client *http, const char *id,
                      const struct worksheet_options *self, struct buf *out_of,
                      struct err *err) ERR_CHECKED;

/* Appends "?name=value", or "&…" behind the first; nothing for NULL. */
void worksheet_add_query(struct buf *path, const char *name, const char *value);

/* Writes a whole file, or to standard output for NULL and "-". A file that is there keeps its
 * permissions. */
int worksheet_write(const char *file, const struct buf *body, struct err *err) ERR_CHECKED;

#endif
