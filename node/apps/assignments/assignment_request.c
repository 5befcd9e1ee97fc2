/* The steps that the routes of assignments share: finding the assignment, receiving a form, running
 * a submission, storing the change and responding. Text fields stay in memory; other fields go to
 * the receiver of ordinary uploads. */
#include "node/apps/assignments/assignment_request.h"

#include "node/apps/accounts/account_request.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/no_mark_text.h"
#include "node/apps/assignments/slips.h"
#include "node/apps/exports/sheet.h"
#include "node/report/reviews.h"
#include "node/submit/admit.h"
#include "node/submit/upload.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

#define DISK_COPIES 2 /* the body, and the bundles that are made of it */

static const struct {
    const char *name;
    size_t max_bytes;
} text_fields[ASSIGNMENT_TEXTS] = {[TEXT_SETTINGS] = {"settings", SETTINGS_BYTES_MAX},
                                   [TEXT_ROSTER] = {"roster", SHEET_BYTES_MAX},
                                   [TEXT_URL] = {"url", 2048},
                                   [TEXT_TOKEN] = {"token", 2048}};

/* ---- finding --------------------------------------------------------------------------------- */

const struct ledger *assignment_of_id(const struct backend *backend, uint64_t id, struct err *err)
{
    char text[ID_EVAL_TEXT];
    const struct ledger *ledger = classes_find(backend, id);
    const struct doc *doc = ledger ? NULL : store_find(backend->config.store, id, NULL);
    if (assignment_is_one(doc) && !assignment_is_deleted(doc))
        err_refuse(err, ERR_UNAVAILABLE, "assignment-on-its-way",
                   "this node has not received all of the assignment yet");
    else if (!ledger && !doc && gaps_of_node(backend_gap_causes(backend)).has[GAP_RECORDS])
        err_refuse(err, ERR_NOT_FOUND, "assignment-not-found", "assignment %s was not found. %s",
                   id_eval_format(id, text), gap_why(GAP_RECORDS));
    else if (!ledger)
        err_refuse(err, ERR_NOT_FOUND, "assignment-not-found", "assignment %s does not exist",
                   id_eval_format(id, text));
    return ledger;
}

const struct ledger *assignment_in_path(const struct request *request, struct err *err)
{
    const char *text = http_param(request->x, "assignment");
    uint64_t id;
    if (id_eval_parse(text, &id))
        return assignment_of_id(request->backend, id, err);
    err_refuse(err, ERR_NOT_FOUND, "assignment-not-found",
               "\"%.40s\" is not the id of an assignment", text);
    return NULL;
}

const char *assignment_warn_of_tests(const struct backend *backend, const struct ledger *ledger)
{
    return no_mark_text_of_tests(
        store_find(backend->config.store, ledger->assignment->tests.id, NULL));
}

struct assignment_shown assignment_shown_of(const struct backend *backend,
                                            const struct ledger *ledger)
{
    struct store_entry check;
    bool has_check = store_entry(backend->config.store, ledger->assignment->tests.id, &check);
    return (struct assignment_shown){.ledger = ledger,
                                     .review = reviews_find(backend, ledger->assignment->id),
                                     .tests_status = has_check ? check.status : SUMMARY_SUBMITTED,
                                     .causes = backend_gap_causes(backend),
                                     .now_ms = clock_wall_ms()};
}

/* ---- life ------------------------------------------------------------------------------------ */

static void abandon_job(struct assignment_request *self)
{
    if (!self->on_submitted || self->is_abandoned)
        return;
    self->is_abandoned = true;
    submit_job_abandon(self->job);
}

/* The job can still be running here only if the node is shutting down. */
static void fini(struct pending *pending)
{
    struct assignment_request *self = (struct assignment_request *)pending;
    if (self->on_submitted && !self->is_abandoned) {
        self->on_submitted = NULL;
        submit_job_abandon(self->job);
    }
    receiver_fini(&self->receiver);
    if (self->job)
        submit_job_free(self->job);
    hand_ins_fini(&self->batch);
    free(self->downloaded);
    edits_fini(&self->edits);
    impact_fini(&self->changes);
    if (self->texts[TEXT_TOKEN].capacity > 0)
        explicit_bzero(self->texts[TEXT_TOKEN].data, self->texts[TEXT_TOKEN].capacity);
    for (size_t i = 0; i < ASSIGNMENT_TEXTS; i++)
        buf_fini(&self->texts[i]);
}

/* While the body is received, the server calls the form's abort() instead. */
static void on_gone(struct pending *pending)
{
    struct assignment_request *self = (struct assignment_request *)pending;
    if (!self->outlives_client)
        abandon_job(self);
}

struct assignment_request *assignment_request_new(const struct request *request, uint64_t id)
{
    static const struct pending_kind kind = {.fini = fini, .on_gone = on_gone};
    struct assignment_request *self = pending_new(request, &kind, sizeof *self);
    self->id = id;
    self->is_dry_run = request_is_dry_run(request);
    self->is_forced = request_is_forced(request);
    self->edits.now_ms = account_next_rev(request->backend, NULL, "");
    return self;
}

const struct doc *assignment_request_doc(const struct assignment_request *self)
{
    return store_find(self->pending.request.backend->config.store, self->id, NULL);
}

/* ---- responding ------------------------------------------------------------------------------ */

void assignment_request_refuse(struct assignment_request *self, const struct err *err)
{
    const struct err why = *err; /* it may be a part of `self` */
    struct http_exchange *x = pending_end(&self->pending).x;
    if (x)
        http_reply_problem(x, &why);
}

void assignment_request_refuse_rest(struct assignment_request *self, const struct err *err,
                                    const struct opt_list *notes)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    struct http_exchange *x = self->pending.request.x;
    problem_put(&out, err, x ? http_path(x) : NULL);
    impact_put(&self->changes, notes, &out);
    json_out_close_object(&out);
    int status = problem_status(err);
    x = pending_end(&self->pending).x;
    if (!x)
        return;
    http_set_header(x, "Retry-After", "5");
    http_reply_take(x, status, PROBLEM_TYPE, &text);
}

void assignment_request_respond(struct assignment_request *self, int status, struct buf *text)
{
    struct http_exchange *x = pending_end(&self->pending).x;
    if (!x)
        return;
    buf_putc(text, '\n');
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, status, text);
}

void assignment_request_show(struct assignment_request *self, int status)
{
    const struct backend *backend = self->pending.request.backend;
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_of_id(backend, self->id, &err);
    if (!ledger) {
        assignment_request_refuse(self, &err);
        return;
    }
    const char *of_tests = assignment_warn_of_tests(backend, ledger);
    const struct assignment_shown shown = assignment_shown_of(backend, ledger);
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    assignment_json_head(&shown, &out);
    impact_put(&self->changes, &self->edits.notes, &out);
    assignment_json_students(&shown, of_tests, NULL, &out);
    json_out_close_object(&out);
    assignment_request_respond(self, status, &text);
}

static void show_dry_run(struct assignment_request *self)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    impact_put(&self->changes, &self->edits.notes, &out);
    if (json_array_size(self->edits.warnings) > 0) {
        json_out_key(&out, "warnings");
        json_out_value(&out, self->edits.warnings);
    }
    json_out_close_object(&out);
    assignment_request_respond(self, 200, &text);
}

/* ---- storing --------------------------------------------------------------------------------- */

bool assignment_request_forecast(const struct assignment_request *self, struct forecast *out)
{
    size_t count;
    owned_mem struct marking *runs = classes_runs(self->pending.request.backend, self->id, &count);
    runs = mem_resize(runs, count + hand_ins_count(&self->batch) + 1, sizeof *runs);
    for (size_t i = 0; i < hand_ins_count(&self->batch); i++)
        runs[count++] = hand_ins_marking(&self->batch, i);
    return forecast_init(out, assignment_request_doc(self), &self->edits, runs, count);
}

/* Computes which marks the request changes. A new assignment has no marks. */
static int find_changes(struct assignment_request *self, struct err *err)
{
    const struct backend *backend = self->pending.request.backend;
    const struct ledger *before = classes_find(backend, self->id);
    owned_forecast after = {0};
    if (!before || !assignment_request_forecast(self, &after))
        return 0;
    if (self->is_forced)
        slips_replace_links(before->assignment, &after.assignment, assignment_request_doc(self),
                            &self->edits);
    else if (slips_check(before, &after.ledger, clock_wall_ms(), err))
        return err->code;
    const struct doc *review = reviews_find(backend, self->id);
    ledger_weigh(&after.ledger, before->weight);
    impact_find(&self->changes, (struct impact_side){before, review},
                (struct impact_side){&after.ledger, review});
    return 0;
}

static void on_stored(void *arg, const struct err *err, const char *note)
{
    struct assignment_request *self = arg;
    if (note)
        edits_note(&self->edits, mem_strdup(note));
    if (err)
        assignment_request_refuse(self, err);
    else
        self->then(self);
}

static void store_facts(struct assignment_request *self, size_t fact_count,
                        assignment_request_fn *then)
{
    const struct mesh_edit edit = {
        .deltas = {{.id = self->id, .facts = self->edits.facts, .fact_count = fact_count}},
        .is_removal = self->is_removal};
    self->then = then;
    host_edit(self->pending.request.backend->config.host, &edit, on_stored, self);
}

void assignment_request_confirm(struct assignment_request *self, assignment_request_fn *then)
{
    store_facts(self, 0, then);
}

void assignment_request_store(struct assignment_request *self, assignment_request_fn *then)
{
    struct err err = ERR_INIT;
    if (find_changes(self, &err))
        assignment_request_refuse(self, &err);
    else if (self->is_dry_run)
        show_dry_run(self);
    else
        store_facts(self, self->edits.count, then);
}

/* ---- forms ----------------------------------------------------------------------------------- */

struct assignment_request *assignment_request_open(const struct request *request, uint64_t id,
                                                   enum submit_kind kind, const char *fields,
                                                   struct err *err)
{
    struct backend *backend = request->backend;
    struct submitter submitter = submitter_of(backend, request->x);
    int64_t length = http_content_length(request->x);
    if (admit_upload(request, &submitter, err))
        return NULL;
    if (!space_request(backend->config.space, length > 0 ? (uint64_t)length * DISK_COPIES : 0)) {
        err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                   "the disk of this node has no room for this upload now");
        return NULL;
    }
    struct submit_job *job = submit_job_new(backend, err);
    if (!job)
        return NULL;
    struct submit_input *input = submit_job_input(job);
    input->kind = kind;
    input->is_dry_run = request_is_dry_run(request);
    input->is_forced = request_is_forced(request);
    input->viewer = request->viewer;
    input->who = submitter.id;
    struct assignment_request *self = assignment_request_new(request, id);
    self->job = job;
    self->fields = fields;
    receiver_init(&self->receiver, job);
    return self;
}

int assignment_form_begin(void *state, const struct http_form_part *part, struct err *err)
{
    struct assignment_request *self = state;
    owned_mem char *word = mem_printf(" %s ", part->name);
    if (strchr(part->name, ' ') || !strstr(self->fields, word))
        return err_refuse(err, ERR_INVALID, "field-unknown",
                          "the field \"%.40s\" is not one of:%.*s", part->name,
                          (int)strlen(self->fields) - 1, self->fields);
    self->text = 0;
    while (self->text < ASSIGNMENT_TEXTS && strcmp(text_fields[self->text].name, part->name) != 0)
        self->text++;
    if (self->text == ASSIGNMENT_TEXTS)
        return receiver_begin(&self->receiver, part->name, part->filename, err);
    if (self->has_text[self->text])
        return err_refuse(err, ERR_INVALID, "field-twice", "the field \"%s\" is present twice",
                          part->name);
    self->has_text[self->text] = true;
    if (self->text == TEXT_TOKEN) /* a secret must not move in memory */
        buf_reserve(&self->texts[TEXT_TOKEN], text_fields[TEXT_TOKEN].max_bytes + 1);
    return 0;
}

int assignment_form_data(void *state, const void *bytes, size_t len, struct err *err)
{
    struct assignment_request *self = state;
    if (self->text == ASSIGNMENT_TEXTS && self->max_bytes > 0 &&
        self->receiver.bytes + len > self->max_bytes)
        return err_refuse(err, ERR_TOO_LARGE, "hand-in-too-large",
                          "the files of a hand-in may have %llu bytes together",
                          (unsigned long long)self->max_bytes);
    if (self->text == ASSIGNMENT_TEXTS)
        return receiver_data(&self->receiver, bytes, len, err);
    if (self->texts[self->text].len + len > text_fields[self->text].max_bytes)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "the field \"%s\" has more than %zu bytes", text_fields[self->text].name,
                          text_fields[self->text].max_bytes);
    buf_append(&self->texts[self->text], bytes, len);
    return 0;
}

int assignment_form_end(void *state, struct err *err)
{
    struct assignment_request *self = state;
    return self->text == ASSIGNMENT_TEXTS ? receiver_end(&self->receiver, err) : 0;
}

int assignment_form_finish(void *state, struct err *err)
{
    struct assignment_request *self = state;
    (void)err;
    self->edits.now_ms = account_next_rev(self->pending.request.backend, NULL, "");
    return 0;
}

void assignment_form_abort(void *state) { pending_end(state); }

int assignment_request_read(struct assignment_request *self, struct err *err)
{
    struct submit_input *input = submit_job_input(self->job);
    struct hash_state hashing;
    if (receiver_finish(&self->receiver, err) ||
        upload_read_key(&self->pending.request, input, err))
        return err->code;
    hash_init(&hashing);
    hash_update(&hashing, &input->digest, sizeof input->digest);
    hash_update(&hashing, http_path(self->pending.request.x),
                strlen(http_path(self->pending.request.x)) + 1);
    for (enum assignment_text text = TEXT_SETTINGS; text <= TEXT_ROSTER; text++)
        hash_update(&hashing, buf_str(&self->texts[text]), self->texts[text].len + 1);
    hash_final(&hashing, &input->digest);
    return 0;
}

/* Files that the mesh has lost are not the client's mistake, so "not found" becomes
 * "unavailable". */
static void on_job_done(void *arg, const struct submit *submit)
{
    struct assignment_request *self = arg;
    submit_job_done_fn *done = steal_ptr(&self->on_submitted);
    struct err why = submit->outcome.err;
    if (!done) /* from fini() */
        return;
    if (submit->outcome.kind == SUBMIT_ACCEPTED || submit->outcome.kind == SUBMIT_PREVIEWED) {
        done(self, submit);
        return;
    }
    if (why.code == ERR_NOT_FOUND)
        err_refuse(&why, ERR_UNAVAILABLE, "unavailable", "%s", submit->outcome.err.text);
    if (submit->outcome.retry_s && self->pending.request.x)
        http_set_headerf(self->pending.request.x, "Retry-After", "%u", submit->outcome.retry_s);
    assignment_request_refuse(self, &why);
}

void assignment_request_submit(struct assignment_request *self, submit_job_done_fn *done)
{
    self->on_submitted = done;
    submit_job_start(self->job, self->receiver.bytes, on_job_done, self);
}
