/* upload: the handlers that create evaluations and searches (stress tests). They read the body into
 * a submission (submit_job.h), and turn its outcome into the response. A 202 is sent only when the
 * submission is durable on its replicas. */
#ifndef NODE_SUBMIT_UPLOAD_H
#define NODE_SUBMIT_UPLOAD_H

#include "node/request/request.h"

/* The forms of POST /evaluation, /preview, /check and /evaluation/<id>/rerun, and their handler. */
extern const struct http_form upload_form;
extern const struct http_form preview_form;
extern const struct http_form check_form;
extern const struct http_form rerun_form;
http_handler_fn upload_handle;

struct submit_input;

/* Copies the request's Idempotency-Key, if it has one. Errors: ERR_INVALID bad-idempotency-key. */
int upload_read_key(const struct request *request, struct submit_input *input,
                    struct err *err) ERR_CHECKED;

/* POST /stress. */
http_handler_fn upload_search;

/* Submits a search whose JSON is `body`. With `wait_s` above 0, the response is the search's result
 * after at most that time, and a search without a key ends when its client leaves. */
void upload_start_search(const struct request *request, const struct buf *body, int64_t wait_s);

/* A space_listener_fn whose `arg` is the backend: resumes the uploads that wait for disk space. */
void upload_on_room(void *backend);

#endif
