/* assignment_request: the state of an HTTP request that changes an assignment or hands in, while it
 * waits for its form, for a submission, or for the change to become durable. A handler collects
 * facts (replicated keys) in `edits`, and calls assignment_request_store(). Once storing has begun,
 * the request continues even if its client disconnects. */
#ifndef NODE_APPS_ASSIGNMENTS_ASSIGNMENT_REQUEST_H
#define NODE_APPS_ASSIGNMENTS_ASSIGNMENT_REQUEST_H

#include "node/apps/assignments/assignment_json.h"
#include "node/apps/assignments/hand_ins.h"
#include "node/apps/assignments/impact.h"
#include "node/request/pending.h"
#include "node/submit/receiver.h"

/* The fields of a form that are kept in memory. */
enum assignment_text { TEXT_SETTINGS, TEXT_ROSTER, TEXT_URL, TEXT_TOKEN, ASSIGNMENT_TEXTS };

struct assignment_request;
typedef void assignment_request_fn(struct assignment_request *self_owned);

struct assignment_request {
    struct pending pending;
    uint64_t id; /* of the assignment */
    bool is_dry_run, is_forced;
    bool is_removal; /* it revokes or deletes, and so succeeds without a second node */
    struct edits edits;
    struct impact changes; /* the marks that change; set by assignment_request_store() */
    struct hand_ins batch;
    uint64_t student;
    const struct intake_result *download; /* borrowed from the job */
    struct downloaded {
        const char *name; /* borrowed from `download` */
        uint64_t student;
        size_t first_note, end_note; /* of `edits`: the notes about this attempt */
    } *downloaded;                   /* owned; for each run of `batch` */

    /* Only for requests with a form: */
    struct submit_job *job;
    struct buf texts[ASSIGNMENT_TEXTS];
    bool has_text[ASSIGNMENT_TEXTS];
    const char *fields;   /* the accepted field names, such as " file url " */
    uint64_t max_bytes;   /* the limit of all files together; 0: the node's limit */
    bool outlives_client; /* the submission is not abandoned when the client leaves */

    /* private */
    enum assignment_text text; /* the text being received; ASSIGNMENT_TEXTS for another field */
    assignment_request_fn *then;
    submit_job_done_fn *on_submitted; /* NULL unless the job runs */
    bool is_abandoned;

    struct receiver receiver; /* of a form; last, because of its alignment */
};

/* Returns the ledger (students and attempts) of the assignment that the URL names, valid until the
 * caller returns to the event loop. Errors (NULL): ERR_NOT_FOUND assignment-not-found,
 * ERR_UNAVAILABLE assignment-on-its-way. */
const struct ledger *assignment_in_path(const struct request *request, struct err *err);

/* Like assignment_in_path(), for the assignment `id`. */
const struct ledger *assignment_of_id(const struct backend *backend, uint64_t id, struct err *err);

/* Collects the inputs of a JSON response. They are valid as long as `ledger` is. */
struct assignment_shown assignment_shown_of(const struct backend *backend,
                                            const struct ledger *ledger);

/* Returns no_mark_text_of_tests(). It calls store_find(), which may read a file. */
const char *assignment_warn_of_tests(const struct backend *backend, const struct ledger *ledger);

/* Creates a request. The caller must pass it on to a function that takes `self_owned`. */
struct assignment_request *assignment_request_new(const struct request *request, uint64_t id);

/* The assignment's document, borrowed; NULL for a new one. */
const struct doc *assignment_request_doc(const struct assignment_request *self);

void assignment_request_refuse(struct assignment_request *self_owned, const struct err *err);

/* Refuses an edit that has partly succeeded. The error response includes `changes` and `notes`. */
void assignment_request_refuse_rest(struct assignment_request *self_owned, const struct err *err,
                                    const struct opt_list *notes);

/* Responds with JSON, and leaves `text` empty. */
void assignment_request_respond(struct assignment_request *self_owned, int status,
                                struct buf *text);

/* Responds with the assignment, the changes and the notes. */
void assignment_request_show(struct assignment_request *self_owned, int status);

/* Computes the assignment as it will be with the facts of `edits` and the runs of `batch`. The
 * assignment must exist. Returns false if it would be unreadable; call forecast_fini() in any
 * case. */
bool assignment_request_forecast(const struct assignment_request *self, struct forecast *out);

/* Refuses a slip (slips.h), or finds the `changes` that `edits` and `batch` make. A dry run
 * responds with them, and ends. Any other request stores the facts, and calls `then` when
 * host_edit() has succeeded. */
void assignment_request_store(struct assignment_request *self_owned, assignment_request_fn *then);

/* For a repeated request: ignores `edits`, and calls `then` when the stored assignment has its
 * second copy, which the first request may have failed to get. */
void assignment_request_confirm(struct assignment_request *self_owned, assignment_request_fn *then);

/* ---- forms ----------------------------------------------------------------------------------- */

/* For the `open` of a form whose other functions are ASSIGNMENT_FORM's. Returns the state that the
 * handler gets. Errors (NULL): those of admit_upload(). */
struct assignment_request *assignment_request_open(const struct request *request, uint64_t id,
                                                   enum submit_kind kind, const char *fields,
                                                   struct err *err);

int assignment_form_begin(void *state, const struct http_form_part *part, struct err *err);
int assignment_form_data(void *state, const void *bytes, size_t len, struct err *err);
int assignment_form_end(void *state, struct err *err);
int assignment_form_finish(void *state, struct err *err);
void assignment_form_abort(void *state);

#define ASSIGNMENT_FORM(open_fn)                                                                   \
    {.open = (open_fn),                                                                            \
     .part_begin = assignment_form_begin,                                                          \
     .part_data = assignment_form_data,                                                            \
     .part_end = assignment_form_end,                                                              \
     .finish = assignment_form_finish,                                                             \
     .abort = assignment_form_abort,                                                               \
     .parts_max = RECEIVER_PARTS_MAX}

/* Completes the job's input from the form and from the Idempotency-Key. Errors: those of
 * receiver_finish(); ERR_INVALID. */
int assignment_request_read(struct assignment_request *self, struct err *err) ERR_CHECKED;

/* Starts the job. `done` gets the request unless the submission was refused or abandoned. */
void assignment_request_submit(struct assignment_request *self_owned, submit_job_done_fn *done);

#endif
