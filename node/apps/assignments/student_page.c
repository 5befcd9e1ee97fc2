/* student_page: the routes that students call with their personal link. GET /attempts shows the
 * student's row of the ledger (the table of attempts). POST /attempts hands in files or a
 * repository, and responds with a receipt. */
#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/stages.h"
#include "node/submit/response.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define REPOSITORY_JSON_BYTES 32768 /* for a URL and a token in which every byte is escaped */

/* A node has signed the link, so its student exists even if this node does not know that yet. */
static const struct ledger_row *find_row(const struct request *request,
                                         const struct ledger **ledger, struct err *err)
{
    *ledger = classes_find(request->backend, request->viewer.assignment);
    const struct ledger_row *row = *ledger ? ledger_find(*ledger, request->viewer.student) : NULL;
    if (!row)
        err_refuse(err, ERR_UNAVAILABLE, "assignment-on-its-way", "%s",
                   gaps_of_node(backend_gap_causes(request->backend)).has[GAP_RECORDS]
                       ? gap_why(GAP_RECORDS)
                       : "this node has not received the assignment yet");
    return row;
}

void student_page_show(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    const struct ledger *ledger;
    const struct ledger_row *row = find_row(&request, &ledger, &err);
    if (!row) {
        http_reply_problem(x, &err);
        return;
    }
    const struct assignment_shown shown = assignment_shown_of(arg, ledger);
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    assignment_json_page(&shown, row, clock_wall_ms(), &out);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}

/* ---- the receipt ----------------------------------------------------------------------------- */

/* Finds the state of the accepted run. Another node may have resolved the Idempotency-Key and
 * stored the document first; then the state is made from the request. */
static bool find_run(const struct backend *backend, const struct ledger *ledger,
                     const struct submit *submit, struct marking *out)
{
    const struct doc_req *req = submit->delta.req;
    struct store_entry entry;
    if (store_entry(backend->config.store, submit->outcome.id, &entry) &&
        entry.marking.hand_in.student)
        *out = entry.marking;
    else if (req)
        *out = (struct marking){.id = submit->outcome.id,
                                .created_ms = req->created_ms,
                                .hand_in = req->hand_in,
                                .state = MARKING_RUNNING,
                                .request = marking_request(req->key, &req->body),
                                .tree = req->projects[0].tree};
    return out->id != 0 && ledger_takes_run(ledger->assignment, out);
}

static void put_receipt(const struct request *request, const struct ledger *class,
                        const struct submit *submit, const struct marking *run, struct buf *text)
{
    const struct assignment *assignment = class->assignment;
    size_t count, kept = 0;
    owned_mem struct marking *runs = classes_runs(request->backend, assignment->id, &count);
    owned_ledger ledger;
    struct json_out out;
    for (size_t i = 0; i < count; i++)
        if (runs[i].id == assignment->tests.id ||
            (runs[i].hand_in.student == run->hand_in.student && runs[i].id != run->id))
            runs[kept++] = runs[i];
    runs[kept++] = *run; /* classes_runs() leaves space for one more */
    ledger_init(&ledger, assignment, runs, kept);
    ledger.withheld = class->withheld;
    ledger_weigh(&ledger, class->weight);
    const struct ledger_row *row = ledger_find(&ledger, run->hand_in.student);
    const struct ledger_attempt *attempt = ledger_find_attempt(&ledger, &run->hand_in);
    json_out_init(&out, text);
    json_out_open_object(&out);
    if (attempt)
        assignment_json_receipt(&ledger, row, attempt, &out);
    response_put_notes(request, submit, &out);
    json_out_close_object(&out);
}

static void on_accepted(void *arg, const struct submit *submit)
{
    struct assignment_request *self = arg;
    const struct request *request = &self->pending.request;
    struct err err = ERR_INIT;
    struct marking run = {0};
    const struct ledger *ledger;
    owned_buf text = BUF_INIT;
    if (find_row(request, &ledger, &err) &&
        (!find_run(request->backend, ledger, submit, &run) || run.hand_in.student != self->student))
        err_refuse(&err, ERR_UNAVAILABLE, "unavailable",
                   "the hand-in was not stored; send it again with another Idempotency-Key");
    if (err.code) {
        assignment_request_refuse(self, &err);
        return;
    }
    log_info("handed_in", "assignment=%" PRIu64 " student=%" PRIu64 " id=%" PRIu64, self->id,
             self->student, run.id);
    put_receipt(request, ledger, submit, &run, &text);
    if (request->x)
        http_set_headerf(request->x, "Location", "/evaluation/%" PRIu64, run.id);
    assignment_request_respond(self, 202, &text);
}

/* ---- handing in ------------------------------------------------------------------------------ */

static void *open_attempt(struct http_exchange *x, void *arg, struct err *err)
{
    struct request request = request_of(arg, x);
    const struct ledger *ledger;
    if (!find_row(&request, &ledger, err))
        return NULL;
    struct assignment_request *self = assignment_request_open(
        &request, request.viewer.assignment, SUBMIT_ARCHIVE, " file url token ", err);
    if (!self)
        return NULL;
    self->student = request.viewer.student;
    self->max_bytes = ledger->assignment->settings.max_bytes;
    self->receiver.takes_document = true;
    self->outlives_client = true;
    return self;
}

const struct http_form student_page_form = ASSIGNMENT_FORM(open_attempt);

/* Gives the receiver the JSON that POST /evaluation takes for one repository. */
static int add_repository(struct assignment_request *self, struct err *err)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    buf_reserve(&text, REPOSITORY_JSON_BYTES);
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "auth_token", buf_str(&self->texts[TEXT_TOKEN]));
    json_out_key_array(&out, "projects");
    json_out_str(&out, buf_str(&self->texts[TEXT_URL]));
    json_out_close_array(&out);
    json_out_close_object(&out);
    bool has_failed = receiver_begin(&self->receiver, FORM_JSON_FIELD, NULL, err) ||
                      receiver_data(&self->receiver, text.data, text.len, err) ||
                      receiver_end(&self->receiver, err);
    explicit_bzero(text.data, text.capacity);
    return has_failed ? err->code : 0;
}

static int read_files(struct assignment_request *self, struct err *err)
{
    bool has_file = submit_job_input(self->job)->has_archive[SUBMIT_PROJECTS];
    bool has_url = self->texts[TEXT_URL].len > 0;
    if (has_file == has_url)
        return err_refuse(err, ERR_INVALID, has_file ? "field-mixed" : "field-missing",
                          "a hand-in has either the field \"file\" or the field \"url\"");
    if (has_url && add_repository(self, err))
        return err->code;
    return assignment_request_read(self, err);
}

/* Called when the last byte has arrived. The link may have been revoked since the first. */
void student_page_hand_in(struct http_exchange *x, void *arg)
{
    struct assignment_request *self = http_state(x);
    struct submit_input *input = submit_job_input(self->job);
    uint64_t now_ms = clock_wall_ms() - http_gated_ms(x); /* our delay makes no student late */
    struct err err = ERR_INIT;
    const struct ledger *ledger = NULL;
    const struct ledger_row *row =
        request_authorize(x, arg, &err) ? NULL : find_row(&self->pending.request, &ledger, &err);
    if (!row || read_files(self, &err)) {
        assignment_request_refuse(self, &err);
        return;
    }
    input->kind = SUBMIT_CUSTOM;
    input->stages = hand_in_stages;
    input->options.layout = INTAKE_LAYOUT_ONE;
    input->rerun_of = ledger->assignment->tests.id;
    (void)!ledger_admit_request(ledger, row, marking_request(input->key, &input->digest), now_ms,
                                &input->refusal);
    derived_doc_draft(ledger->assignment, row->student, ledger_next_place(ledger, row, now_ms),
                      NULL, NULL, &input->draft);
    assignment_request_submit(self, on_accepted);
}
