/* client: what the verbs ask a node for. */
#ifndef CLI_CLIENT_H
#define CLI_CLIENT_H

#include "cli/grid.h"
#include "cli/http.h"
#include "cli/result.h"
#include "proto/base/json.h"

#define CLIENT_UPLOAD_STALL_MS 600000 /* `timeout_ms` of a request that sends an archive */

/* Says whether the node may answer if it is asked again: it is away for a moment, or busy, and last
 * answered at `answered_ms` (clock_mono_ms()), not long ago. */
bool client_may_return(const struct err *err, uint64_t answered_ms);

/* Prints a note to standard error if the response lacks the tests of modules; once in a process. */
void client_note_missing(const struct http_answer *answer);

/* Says on standard error if more results are to come, and returns whether it did. `document` is the
 * JSON of an evaluation or of an assignment's class. */
bool client_note_unfinished(struct http_client *http, const json_t *document);

/* Asks for `path` and reads the answer as JSON. Returns owned, or NULL. */
json_t *client_get_json(struct http_client *http, const char *path, struct err *err) ERR_CHECKED;

/* The same for any request. */
json_t *client_ask_json(struct http_client *http, const struct http_request *request,
                        struct err *err) ERR_CHECKED;

/* Appends an empty line and the node's sentence on what limited a finished evaluation. Appends
 * nothing for a short evaluation, or if the node gives no sentence. */
void client_put_bottleneck(struct http_client *http, const struct result *result, struct buf *out);

/* Appends one line for each of the `notes` of a response, which may be any JSON value or NULL. */
void client_put_notes(const json_t *response, struct buf *out);

/* Prints the same lines on standard error, for commands whose output is read by scripts. */
void client_warn_notes(const json_t *response);

/* Stops an evaluation or a search, whichever has this id, or deletes it from all nodes. Returns
 * "evaluation" or "stress test", or NULL. Calls client_warn_notes(). */
const char *client_delete(struct http_client *http, const char *id, bool purge,
                          struct err *err) ERR_CHECKED;

struct client_upload {
    const char *zip;         /* NULL: `urls` */
    const char *const *urls; /* of repositories that the node fetches */
    size_t url_count;
    const char *token;    /* for the repositories' host; NULL: none */
    bool statuses;        /* of the commits, at that host */
    const char *zip_name; /* what it is called there */
    const char *tests;    /* a zip that is laid over every project; NULL: none */
    const char *solution; /* an archive of the model solution; NULL: none */
    bool is_check;        /* only the control runs: no `zip` and no `urls` */
    bool is_forced;       /* the node refuses nothing as a slip */
    const char *name;     /* of the evaluation; NULL: none */
    const char *by;       /* who asks for it; NULL: nobody says */
    const char *options;  /* JSON; NULL: none */
    const char *env;      /* JSON with secret variables; NULL: none */
    uint64_t patience_ms; /* with a node that has no room; 0: ten minutes */
    const char *rerun_of; /* an evaluation that is to run again: only `zip` (or NULL), `env` and
                             `options`, which say what of it, count besides; NULL: a new one */
};

/* Submits projects, again and again while the node has no room, and says so on standard error.
 * Writes the evaluation's id, owned, to `*id`, and the answer's body to `body`. Errors: ERR_BUSY
 * where it had no room for too long. */
int client_submit(struct http_client *http, const struct client_upload *upload, char **id,
                  struct buf *body, struct err *err) ERR_CHECKED;

/* Is called with each item of a list of tests; returns false to end it. */
typedef bool client_test_fn(void *arg, const json_t *item);

struct client_test_query {
    const char *id;
    const char *project, *module, *outcome; /* NULL: any */
    const char *test;                       /* likewise */
    bool detail;                            /* with tracebacks and output */
    bool for_students;                      /* without what is hidden from them */
    unsigned limit;                         /* a page's size */
};

/* Goes through the tests of an evaluation, page by page. */
int client_each_test(struct http_client *http, const struct client_test_query *query,
                     client_test_fn *each, void *arg, struct err *err) ERR_CHECKED;

/* Asks for the letters of all tests, with what fails for whom. `body` gets the answer as it came. */
int client_get_grid(struct http_client *http, const char *id, struct grid *out, struct buf *body,
                    struct err *err) ERR_CHECKED;

#endif
