/* review_request: the common steps of a request that changes a review (node/marks/review.h). The
 * handler adds facts to `change` and fields to `out`, and calls review_request_finish(). A request
 * lives within one call on the event loop. */
#ifndef NODE_APPS_ASSIGNMENTS_REVIEW_REQUEST_H
#define NODE_APPS_ASSIGNMENTS_REVIEW_REQUEST_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/names.h"
#include "node/marks/review.h"
#include "node/request/request.h"

/* Must not move. The pointers are borrowed. */
struct review_request {
    const struct request *request;
    const struct doc *doc;         /* of the evaluation, or of the assignment's class */
    const struct summary *summary; /* of `doc`, without the review; NULL if no mark can change */
    const struct doc *review;      /* with the edits that are still being written; or NULL */
    struct doc *unfinished;        /* owned: `review`, if there are such edits; else NULL */
    const struct ledger *ledger;   /* with a summary, if `doc` is an assignment; else NULL */
    const char *by;                /* the user's name, or NULL */
    /* With a summary: its projects, or the assignment's whole roster. A "student" is an index. */
    struct names students;
    struct review_change change;
    struct opt_list notes; /* for the response, with a summary */
    struct buf response;
    struct json_out out; /* writes to `response`, in which an object is open */
};

void review_request_init(struct review_request *out, const struct request *request,
                         const struct doc *doc, const struct summary *summary);
void review_request_fini(struct review_request *self);
#define owned_review_request __attribute__((cleanup(review_request_fini))) struct review_request

/* Parses the request's JSON. Returns owned, or NULL. */
json_t *review_request_body(const struct review_request *self, struct err *err);

/* Refuses if the subject was deleted while its summary was made, which has erased its review.
 * Errors: ERR_NOT_FOUND evaluation-not-found. */
int review_request_check_exists(const struct review_request *self, struct err *err) ERR_CHECKED;

/* Finds the student that the URL names. Errors: those of review_request_check_exists() and
 * names_find(). */
int review_request_student(struct review_request *self, size_t *out, struct err *err) ERR_CHECKED;

/* Returns the student's project, without the review. One without an attempt has no mark. */
struct summary_project review_request_project(const struct review_request *self, size_t student);

/* Returns the review as it will be after the change. Free it with doc_free(). */
struct doc *review_request_preview(const struct review_request *self);

/* Adds the notes, and an assignment's changed marks, to the response. Then it stores the change
 * and responds; a dry run only responds. */
void review_request_finish(struct review_request *self);

#endif
