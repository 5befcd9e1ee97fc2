/* assignment_uploads: the staff's routes that take a form: create an assignment, replace its tests,
 * and add a roster. Tests are first submitted as a "check", an evaluation without students, whose
 * id is then stored in the assignment. */
#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/stages.h"
#include "node/request/auth.h"
#include "node/submit/comparison.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

/* ---- the fields ------------------------------------------------------------------------------ */

/* Returns owned; NULL on error. */
static json_t *parse_settings(const struct assignment_request *self, struct err *err)
{
    const struct buf *text = &self->texts[TEXT_SETTINGS];
    json_t *settings = text->len > 0 ? json_in_saved(text->data, text->len, err) : json_object();
    if (!settings)
        err_wrap(err, "settings");
    return settings;
}

/* Applies the fields `settings` and `roster`. A scale among the options becomes a setting, so that
 * it stays when the tests change. */
static int read_changes(struct assignment_request *self, struct settings settings, struct err *err)
{
    const struct buf *sent = &self->texts[TEXT_ROSTER];
    const struct doc *doc = assignment_request_doc(self);
    struct submit_options *options = &submit_job_input(self->job)->options;
    owned_enrolment roster = {0};
    owned_json *changes = parse_settings(self, err);
    if (!changes ||
        (self->has_text[TEXT_ROSTER] && enrolment_read(&roster, buf_str(sent), sent->len, err)))
        return err->code;
    if (options->scale)
        json_object_set_new(changes, "scale", json_integer(options->scale));
    if (!doc && roster.is_moodle && roster.has_group_column && !json_object_get(changes, "groups"))
        json_object_set_new(changes, "groups", json_true());
    if (edits_set(&self->edits, doc, changes, &settings, err))
        return err->code;
    if (!*settings.name)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-assignment",
                          "the field \"settings\" must be JSON with a name");
    options->scale = settings.scale;
    return edits_enrol(&self->edits, doc, &roster, settings.has_groups, err);
}

/* ---- tests ----------------------------------------------------------------------------------- */

/* An inherited solution has no `path`, and only the assignment knows what it holds. */
static bool takes_documents(const struct submit *submit, const struct ledger *ledger)
{
    if (submit->controls.project_count <= DOC_CONTROL_SOLUTION)
        return false;
    const struct intake_project *solution = &submit->controls.projects[DOC_CONTROL_SOLUTION];
    return solution->path ? solution->has_only_documents
                          : ledger && ledger->assignment->tests.takes_documents;
}

static void show_created(struct assignment_request *self)
{
    if (self->pending.request.x)
        http_set_headerf(self->pending.request.x, "Location", "/assignments/%" PRIu64, self->id);
    assignment_request_show(self, 201);
}

static void show_changed(struct assignment_request *self) { assignment_request_show(self, 200); }

/* Makes the submitted check the assignment's tests. A repeated request has an empty
 * `submit->delta`, and changes nothing if the first request was stored. */
static void store_tests(struct assignment_request *self, const struct submit *submit,
                        assignment_request_fn *then)
{
    struct store *store = self->pending.request.backend->config.store;
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_of_id(self->pending.request.backend, self->id, &err);
    if (ledger && ledger->assignment->tests.id == submit->outcome.id) {
        assignment_request_confirm(self, then);
        return;
    }
    const struct doc *doc = assignment_request_doc(self);
    const struct doc *check = store_find(store, submit->outcome.id, &err);
    const struct doc_req *req =
        derived_doc_is_check(check, self->id) ? check->req : submit->delta.req;
    if (!req) {
        assignment_request_refuse(self, &err);
        return;
    }
    self->edits.warnings = json_array();
    for (size_t i = 0; i < req->remark_count; i++) {
        edits_note_about(&self->edits, req->remarks[i].path, req->remarks[i].why);
        if (message_identify(req->remarks[i].code, NULL) == MESSAGE_TESTS_CHANGED)
            json_array_append_new(self->edits.warnings, json_string(req->remarks[i].why));
    }
    edits_set_tests(&self->edits, doc, submit->outcome.id, req->grading,
                    takes_documents(submit, ledger));
    if (!self->is_dry_run)
        log_info("assignment_tests", "id=%" PRIu64 " tests=%" PRIu64 " user=%s", self->id,
                 submit->outcome.id, self->pending.request.viewer.name);
    assignment_request_store(self, then);
}

static void on_first_check(void *arg, const struct submit *submit)
{
    store_tests(arg, submit, show_created);
}

static void on_later_check(void *arg, const struct submit *submit)
{
    store_tests(arg, submit, show_changed);
}

static void *open_new(struct http_exchange *x, void *arg, struct err *err)
{
    struct request request = request_of(arg, x);
    if (!auth_is_open(request.backend->config.auth))
        return assignment_request_open(&request, 0, SUBMIT_CHECK,
                                       " settings tests solution roster options ", err);
    err_refuse(err, ERR_CONFLICT, "tokens-needed",
               "this node has no --token-file, so every student could read the hidden tests");
    return NULL;
}

const struct http_form assignments_new_form = ASSIGNMENT_FORM(open_new);

/* The same Idempotency-Key of the same user gives the same assignment id on every node. */
static uint64_t choose_id(const struct backend *backend, const struct submit_input *input)
{
    if (!input->key)
        return backend_draw_id(backend);
    owned_mem char *name = mem_printf("testmesh assignment|%s|%s", input->key_user, input->key);
    return hash_u64(name, strlen(name)) % ID_EVAL_MAX + 1;
}

void assignments_new(struct http_exchange *x, void *arg)
{
    struct assignment_request *self = http_state(x);
    struct submit_input *input = submit_job_input(self->job);
    struct err err = ERR_INIT;
    int rc = assignment_request_read(self, &err);
    self->id = input->assignment = choose_id(arg, input);
    edits_create(&self->edits, input->viewer.name);
    if (rc || read_changes(self, SETTINGS_DEFAULT, &err))
        assignment_request_refuse(self, &err);
    else
        assignment_request_submit(self, on_first_check);
}

static void *open_known(struct http_exchange *x, void *arg, const char *fields, struct err *err)
{
    struct request request = request_of(arg, x);
    const struct ledger *ledger = assignment_in_path(&request, err);
    return ledger ? assignment_request_open(&request, ledger->assignment->id, SUBMIT_CHECK, fields,
                                            err)
                  : NULL;
}

static void *open_tests(struct http_exchange *x, void *arg, struct err *err)
{
    return open_known(x, arg, " settings tests solution options ", err);
}

const struct http_form assignments_tests_form = ASSIGNMENT_FORM(open_tests);

/* Whether at least half of a sample of the attempts warn that the tests belong in another place.
 * Without a solution, only the students' code may show that. */
static bool do_attempts_advise_move(struct store *store, const struct ledger *ledger)
{
    enum { SAMPLE = 16 };
    size_t read = 0, advising = 0;
    for (size_t i = 0; i < ledger->assignment->student_count && read < SAMPLE; i++) {
        const struct ledger_attempt *attempt = ledger->rows[i].counted;
        const struct doc *doc =
            attempt && attempt->run ? store_find(store, ledger_evaluation(attempt), NULL) : NULL;
        read += doc != NULL;
        advising += doc && comparison_advises_move(doc);
    }
    return advising > 0 && 2 * advising >= read;
}

void assignments_set_tests(struct http_exchange *x, void *arg)
{
    struct assignment_request *self = http_state(x);
    struct submit_input *input = submit_job_input(self->job);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_of_id(arg, self->id, &err);
    if (!ledger || assignment_request_read(self, &err) ||
        read_changes(self, ledger->assignment->settings, &err)) {
        assignment_request_refuse(self, &err);
        return;
    }
    input->assignment = self->id;
    input->stages = replace_tests_stages;
    input->seed = ledger->assignment->tests.seed;
    input->may_move_tests =
        do_attempts_advise_move(self->pending.request.backend->config.store, ledger);
    assignment_request_submit(self, on_later_check);
}

/* ---- the roster ------------------------------------------------------------------------------ */

static void *open_roster(struct http_exchange *x, void *arg, struct err *err)
{
    return open_known(x, arg, " roster ", err);
}

const struct http_form assignments_roster_form = ASSIGNMENT_FORM(open_roster);

void assignments_enrol(struct http_exchange *x, void *arg)
{
    struct assignment_request *self = http_state(x);
    struct err err = ERR_INIT;
    const struct ledger *ledger = assignment_of_id(arg, self->id, &err);
    if (ledger && !self->has_text[TEXT_ROSTER])
        err_refuse(&err, ERR_INVALID, "field-missing", "the form has no field \"roster\"");
    if (!ledger || err.code || read_changes(self, ledger->assignment->settings, &err))
        assignment_request_refuse(self, &err);
    else
        assignment_request_store(self, show_changed);
}
