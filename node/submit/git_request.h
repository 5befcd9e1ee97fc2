/* git_request: parses the JSON body of a POST /evaluation that names git repositories. It does no
 * I/O.
 *
 *     {"auth_token": "…", "projects": ["https://github.com/owner/name", …],
 *      "statuses": true, "name": "…", "by": "…", "options": {…}}
 *
 * Only "projects" is required. */
#ifndef NODE_SUBMIT_GIT_REQUEST_H
#define NODE_SUBMIT_GIT_REQUEST_H

#include "proto/base/err.h"
#include "proto/base/hash.h"

#include <stddef.h>

#define GIT_REQUEST_MAX  ((size_t)1 << 20) /* bytes of JSON */
#define GIT_PROJECTS_MAX 1000

struct git_request {
    char *token; /* for the host of the first URL, or NULL; allocated by wipe_keep() */
    char **urls; /* trimmed, but not validated */
    size_t url_count;
    bool statuses; /* report the results to the git host as commit statuses */
    char *name;    /* the evaluation's name, or NULL */
    char *by;      /* the name that the sender gives for themselves, or NULL */
    char *options; /* JSON for submit_options_read(); NULL: none */
    struct hash digest;
};

/* Parses the body, and overwrites `text` with zeros. `digest` excludes the token, so a retry with a
 * new token counts as the same request. Call git_request_fini() even after an error. Errors:
 * ERR_INVALID bad-request or bad-json; ERR_UNPROCESSABLE unprocessable, bad-projects, bad-token or
 * statuses-token. */
int git_request_read(struct git_request *self, char *text, size_t len, struct err *err) ERR_CHECKED;

void git_request_fini(struct git_request *self);

#endif
