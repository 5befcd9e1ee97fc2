/* response: writes the outcome of a submission as JSON: a preview of the projects and tests that
 * were found, an error, or the 202 with the new evaluation's id. */
#include "node/submit/response.h"

#include "node/marks/points.h"
#include "node/report/document.h"
#include "node/report/evaluation.h"
#include "node/report/reviews.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* ---- a preview ------------------------------------------------------------------------------- */

static void put_projects(struct json_out *out, const struct intake_result *result)
{
    json_out_key_object(out, "projects");
    for (size_t i = 0; i < result->project_count; i++) {
        const struct intake_project *project = &result->projects[i];
        json_out_key_object(out, project->name);
        document_put_student(out, project->name, &project->student);
        json_out_key_str(out, "folder", project->folder);
        json_out_key_uint(out, "files", project->file_count);
        json_out_key_uint(out, "python_files", project->python_count);
        json_out_key_uint(out, "bytes", project->source_bytes);
        json_out_key_str(out, "message", project->failure);
        json_out_close_object(out);
    }
    json_out_close_object(out);
}

static void put_ignored(struct json_out *out, const struct doc_req *req)
{
    json_out_key_array(out, "ignored");
    for (size_t i = 0; i < req->ignored_count; i++)
        document_put_row(out, &req->ignored[i]);
    json_out_close_array(out);
}

/* Writes the remarks on the upload, beginning with the projects that cannot run. */
static void put_remarks(struct json_out *out, const struct doc_req *req)
{
    json_out_key_array(out, "remarks");
    for (size_t i = 0; i < req->project_count; i++) /* includes the model solution */
        if (req->projects[i].failure)
            document_put_row(out, &(struct doc_ignored){.path = req->projects[i].name,
                                                        .why = req->projects[i].failure});
    for (size_t i = 0; i < req->remark_count; i++)
        if (document_shows_remark(req->grading,
                                  message_identify(req->remarks[i].code, req->remarks[i].why)))
            document_put_row(out, &req->remarks[i]);
    json_out_close_array(out);
}

static void put_list(struct json_out *out, const char *key, const char *const *texts, size_t count)
{
    json_out_key_array(out, key);
    for (size_t i = 0; i < count; i++)
        json_out_str(out, texts[i]);
    json_out_close_array(out);
}

static void send_preview(struct http_exchange *x, const struct submit *submit)
{
    owned_buf text = BUF_INIT;
    const struct doc_grading *grading = &submit->grading.doc;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    put_projects(&out, &submit->unpacked[SUBMIT_PROJECTS]);
    put_list(&out, "tests", grading->modules, grading->module_count);
    put_list(&out, "formats", grading->formats, grading->format_count);
    put_ignored(&out, submit->delta.req);
    put_remarks(&out, submit->delta.req);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_reply_json(x, 200, &text);
}

/* Writes the projects of a rerun that `earlier` lacks, or has with other files. */
static void put_changes(struct json_out *out, const struct doc_req *req, const struct doc *earlier,
                        const struct doc *review)
{
    char hex[HASH_HEX];
    owned_json *trees = json_object();
    for (uint32_t p = 0; p < doc_student_count(earlier->req); p++) {
        struct doc_project project;
        doc_project(earlier, p, &project);
        json_object_set_new(trees, project.name, json_string(hash_hex(&project.tree, hex)));
    }
    json_out_key_object(out, "projects");
    for (size_t p = 0; p < doc_student_count(req); p++) {
        const struct doc_project *project = &req->projects[p];
        const char *tree = json_in_str(trees, project->name, NULL);
        if (tree && strcmp(tree, hash_hex(&project->tree, hex)) == 0)
            continue;
        json_out_key_object(out, project->name);
        document_put_student(out, project->name, &project->student);
        json_out_key_str(out, "change", tree ? "replaced" : "added");
        json_out_key_bool(out, "adjusted",
                          review_has_mark(review, review_project_id(project->name)));
        json_out_key_bool(out, "has_points", points_exist(review, project->name));
        json_out_close_object(out);
    }
    json_out_close_object(out);
}

static void send_rerun_preview(const struct request *request, const struct submit *submit)
{
    const struct doc_req *req = submit->delta.req;
    struct err err = ERR_INIT;
    const struct doc *review = reviews_find(request->backend, req->origin);
    const struct doc *earlier = store_find(request->backend->config.store, req->rerun_of, NULL);
    if (!earlier || !earlier->req) {
        (void)err_refuse(&err, ERR_NOT_FOUND, "evaluation-not-found", "the evaluation was deleted");
        http_reply_problem(request->x, &err);
        return;
    }
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    put_changes(&out, req, earlier, review);
    put_ignored(&out, req);
    put_remarks(&out, req);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_reply_json(request->x, 200, &text);
}

/* ---- the other outcomes ---------------------------------------------------------------------- */

static void send_problem(struct http_exchange *x, const struct submit_outcome *outcome)
{
    const struct problem_field field = {.field = outcome->field, .message = outcome->err.text};
    if (outcome->retry_s)
        http_set_headerf(x, "Retry-After", "%u", outcome->retry_s);
    http_reply_problem_fields(x, &outcome->err, &field, outcome->field != NULL);
}

/* With the option `exact`, writes the hash of the project's file tree. A retry that was recognised
 * by its Idempotency-Key has not been unpacked, and gets no hash. */
static void put_tree(struct json_out *out, const struct submit *submit)
{
    char hex[HASH_HEX];
    const struct doc_req *req = submit->delta.req;
    if (submit->input.options.is_exact && req && req->project_count == 1 &&
        req->projects[0].is_listed)
        json_out_key_str(out, "tree", hash_hex(&req->projects[0].tree, hex));
}

static const char *why_one_copy(const struct backend *backend, const struct submit *submit)
{
    return submit->outcome.replicas < 2 ? host_why_one_copy(backend->config.host) : NULL;
}

void response_put_notes(const struct request *request, const struct submit *submit,
                        struct json_out *out)
{
    const char *why = why_one_copy(request->backend, submit);
    owned_mem char *note = why ? request_add_advice(request, why) : NULL;
    if (note)
        put_list(out, "notes", &(const char *){note}, 1);
}

static void send_accepted(const struct request *request, const struct submit *submit,
                          const char *id, const char *location)
{
    struct http_exchange *x = request->x;
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id);
    json_out_key_str(&out, "eval_id", id);
    json_out_key_str(&out, "status", "submitted");
    json_out_key_uint(&out, "replicas", submit->outcome.replicas);
    put_tree(&out, submit);
    response_put_notes(request, submit, &out);
    if (submit->input.kind == SUBMIT_SEARCH) {
        json_out_key_object(&out, "links");
        json_out_key_str(&out, "self", location);
        json_out_close_object(&out);
    } else {
        document_put_links(&out, submit->outcome.id);
    }
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_set_header(x, "Retry-After", "1");
    http_reply_json(x, 202, &text);
}

void response_send(const struct request *request, const struct submit *submit, int64_t wait_s,
                   bool cancels)
{
    const struct submit_outcome *outcome = &submit->outcome;
    char id[ID_EVAL_TEXT];
    if (outcome->kind == SUBMIT_REFUSED) {
        send_problem(request->x, outcome);
        return;
    }
    if (outcome->kind == SUBMIT_PREVIEWED) {
        if (submit->input.kind == SUBMIT_RERUN)
            send_rerun_preview(request, submit);
        else
            send_preview(request->x, submit);
        return;
    }
    assert(outcome->kind == SUBMIT_ACCEPTED);
    owned_mem char *location =
        mem_printf("/%s/%s", submit->input.kind == SUBMIT_SEARCH ? "stress" : "evaluation",
                   id_eval_format(outcome->id, id));
    http_set_header(request->x, "Location", location);
    if (why_one_copy(request->backend, submit)) /* with ?wait, the body has no notes */
        http_set_header(request->x, "One-Copy", "1");
    if (wait_s > 0)
        evaluation_wait(request, outcome->id, wait_s, cancels);
    else
        send_accepted(request, submit, id, location);
}
