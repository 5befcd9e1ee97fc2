/* upload: the HTTP side of a submission. open_form() admits the request and creates a job before
 * the body is read, and pauses the connection if disk space must be freed first. The body then
 * streams into the job's staging folder. upload_handle() starts the job, and on_done() responds. A
 * search (a stress test) has a buffered JSON body instead of a form. */
#include "node/submit/upload.h"

#include "node/request/pending.h"
#include "node/submit/admit.h"
#include "node/submit/receiver.h"
#include "node/submit/response.h"
#include "node/submit/submit_job.h"
#include "proto/base/mem.h"

#include <string.h>

#define KEY_MAX     255
#define DISK_COPIES 2 /* the body, and the bundles that are made of it */
#define JSON_TYPE   "application/json"

struct upload {
    struct pending pending;
    struct submit_job *job;
    int64_t wait_s;   /* how long the response may wait for the final result */
    bool needs_space; /* the disk was too full when the upload began */
    bool cancels;     /* cancel the evaluation if the client disconnects */
    struct receiver receiver;
};

static void fini(struct pending *pending)
{
    struct upload *self = (struct upload *)pending;
    receiver_fini(&self->receiver);
    submit_job_free(self->job);
}

/* Called if the client disconnects after the job has started. While the body is being received, the
 * server calls abort_form() instead. */
static void on_gone(struct pending *pending)
{
    submit_job_abandon(((struct upload *)pending)->job);
}

static const struct pending_kind upload_kind = {.fini = fini, .on_gone = on_gone};

static struct upload *upload_new(const struct request *request, enum submit_kind kind,
                                 struct err *err)
{
    struct submitter submitter = submitter_of(request->backend, request->x);
    if (admit_upload(request, &submitter, err))
        return NULL;
    struct submit_job *job = submit_job_new(request->backend, err);
    if (!job)
        return NULL;
    struct submit_input *input = submit_job_input(job);
    input->kind = kind;
    input->is_dry_run = kind == SUBMIT_RERUN && request_is_dry_run(request);
    input->is_forced = request_is_forced(request);
    input->viewer = request->viewer;
    input->who = submitter.id;
    struct upload *self = pending_new(request, &upload_kind, sizeof *self);
    self->job = job;
    return self;
}

/* ---- from the whole body to the response ----------------------------------------------------- */

static void on_done(void *arg, const struct submit *submit)
{
    struct upload *self = arg;
    struct request request = self->pending.request;
    if (request.x) {
        http_on_gone(request.x, NULL, NULL);
        self->pending.request.x = NULL;
        response_send(&request, submit, self->wait_s, self->cancels);
    } else if (submit->outcome.kind == SUBMIT_ACCEPTED && self->cancels) {
        host_withdraw(request.backend->config.host, submit->outcome.id);
    }
    pending_end(&self->pending);
}

int upload_read_key(const struct request *request, struct submit_input *input, struct err *err)
{
    const char *key =
        input->kind == SUBMIT_PREVIEW ? NULL : http_header(request->x, "Idempotency-Key");
    if (key && (strlen(key) == 0 || strlen(key) > KEY_MAX))
        return err_refuse(err, ERR_INVALID, "bad-idempotency-key",
                          "Idempotency-Key must have 1 to %d characters", KEY_MAX);
    if (key) {
        input->key = mem_strdup(key);
        request_user(request->backend, request->x, input->key_user);
    }
    return 0;
}

static int read_head(struct upload *self, struct err *err)
{
    const struct request *request = &self->pending.request;
    struct submit_input *input = submit_job_input(self->job);
    int64_t wait_s;
    if (upload_read_key(request, input, err) || request_wait_s(request, &wait_s, err))
        return err->code;
    self->cancels = self->wait_s > 0 && !input->key;
    self->wait_s = self->wait_s > 0 ? self->wait_s : wait_s;
    return 0;
}

static void start_job(struct upload *self)
{
    struct err err = ERR_INIT;
    if (read_head(self, &err))
        http_reply_problem(pending_end(&self->pending).x, &err);
    else
        submit_job_start(self->job, self->receiver.bytes, on_done, self);
}

void upload_handle(struct http_exchange *x, void *arg)
{
    (void)arg;
    start_job(http_state(x));
}

/* ---- disk space ------------------------------------------------------------------------------ */

/* Returns whether the upload fits on the disk. If not, this also starts evicting unneeded files. */
static bool has_disk_space(const struct upload *self)
{
    int64_t length = http_content_length(self->pending.request.x);
    return space_request(self->pending.request.backend->config.space,
                         length > 0 ? (uint64_t)length * DISK_COPIES : 0);
}

void upload_on_room(void *backend)
{
    for (struct upload *at = NULL; (at = pending_next(backend, &upload_kind, at));)
        if (at->pending.request.x && at->needs_space)
            http_resume(at->pending.request.x);
}

/* ---- forms ----------------------------------------------------------------------------------- */

static void *open_form(struct http_exchange *x, void *arg, enum submit_kind kind, struct err *err)
{
    struct request request = request_of(arg, x);
    uint64_t rerun_of = 0;
    if (kind == SUBMIT_RERUN && !id_eval_parse(http_param(x, "id"), &rerun_of)) {
        err_refuse(err, ERR_NOT_FOUND, "evaluation-not-found", "evaluation %.40s does not exist",
                   http_param(x, "id"));
        return NULL;
    }
    struct upload *self = upload_new(&request, kind, err);
    if (!self)
        return NULL;
    submit_job_input(self->job)->rerun_of = rerun_of;
    receiver_init(&self->receiver, self->job);
    self->needs_space = !has_disk_space(self);
    if (self->needs_space)
        http_pause(x);
    return self;
}

static int part_begin(void *state, const struct http_form_part *part, struct err *err)
{
    struct upload *self = state;
    bool is_json = http_is_type(self->pending.request.x, JSON_TYPE);
    if (receiver_begin(&self->receiver, is_json ? FORM_JSON_FIELD : part->name, part->filename,
                       err))
        return err->code;
    if (self->receiver.form.field < SUBMIT_ARCHIVES && self->needs_space && !has_disk_space(self))
        return err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                          "the disk of this node has no room for this upload, and the node "
                          "cannot free enough space");
    return 0;
}

static int part_data(void *state, const void *bytes, size_t len, struct err *err)
{
    return receiver_data(&((struct upload *)state)->receiver, bytes, len, err);
}

static int part_end(void *state, struct err *err)
{
    return receiver_end(&((struct upload *)state)->receiver, err);
}

static int finish_form(void *state, struct err *err)
{
    return receiver_finish(&((struct upload *)state)->receiver, err);
}

static void abort_form(void *state) { pending_end(state); }

static const char *const raw_types[] = {"application/zip",
                                        "application/x-zip-compressed",
                                        "application/gzip",
                                        "application/x-tar",
                                        "application/x-7z-compressed",
                                        "application/vnd.rar",
                                        "application/octet-stream",
                                        JSON_TYPE,
                                        NULL};

/* Defines the http_form of one route. A body that is not a multipart form is treated as the field
 * `raw_field`. */
#define DEFINE_FORM(name, kind, raw_field)                                                         \
    static void *open_##name(struct http_exchange *x, void *arg, struct err *err)                  \
    {                                                                                              \
        return open_form(x, arg, kind, err);                                                       \
    }                                                                                              \
    const struct http_form name = {.open = open_##name,                                            \
                                   .part_begin = part_begin,                                       \
                                   .part_data = part_data,                                         \
                                   .part_end = part_end,                                           \
                                   .finish = finish_form,                                          \
                                   .abort = abort_form,                                            \
                                   .parts_max = RECEIVER_PARTS_MAX,                                \
                                   .raw_types = raw_types,                                         \
                                   .raw_name = (raw_field),                                        \
                                   .is_optional = (kind) == SUBMIT_RERUN}

DEFINE_FORM(upload_form, SUBMIT_ARCHIVE, "file");
DEFINE_FORM(preview_form, SUBMIT_PREVIEW, "file");
DEFINE_FORM(check_form, SUBMIT_CHECK, "tests");
DEFINE_FORM(rerun_form, SUBMIT_RERUN, "file");

/* ---- searches -------------------------------------------------------------------------------- */

/* The account's searches that are being submitted here, and have no document yet. */
static size_t count_submitting(const struct backend *backend, uint64_t account)
{
    size_t count = 0;
    for (struct upload *at = NULL; (at = pending_next(backend, &upload_kind, at));)
        count += submit_job_input(at->job)->search.search.account == account &&
                 !store_has(backend->config.store, submit_job_id(at->job));
    return count;
}

void upload_start_search(const struct request *request, const struct buf *body, int64_t wait_s)
{
    struct err err = ERR_INIT;
    struct stress_request search = {0};
    struct upload *self = NULL;
    uint64_t account = request->viewer.kind == VIEWER_ACCOUNT ? request->viewer.id : 0;
    size_t submitting = account ? count_submitting(request->backend, account) : 0;
    if (stress_request_read(&search, buf_str(body), body->len, &err) == 0 &&
        admit_search(request->backend, request->x, &search, submitting, &err) == 0)
        self = upload_new(request, SUBMIT_SEARCH, &err);
    if (!self) {
        stress_request_fini(&search);
        http_reply_problem(request->x, &err);
        return;
    }
    struct submit_input *input = submit_job_input(self->job);
    input->search = search;
    input->search.search.account = account;
    input->digest = search.digest;
    self->wait_s = wait_s;
    start_job(self);
}

void upload_search(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    upload_start_search(&request, http_body(x), 0);
}
