/* submit_request: builds the `struct doc_req` with which a new evaluation's document begins: its
 * projects, options, marking and remarks. */
#include "node/submit/stages.h"

#include "node/doc/doc_copy.h"
#include "node/store/store.h"
#include "proto/base/mem.h"

#include <string.h>

/* The request under construction. It owns its arrays, and borrows their texts from the
 * submission. */
struct draft {
    struct doc_req req;
    struct doc_grading grading;
    struct doc_project *projects;
    struct doc_ignored *ignored;
    struct doc_ignored *remarks;
    char *more_ignored;
    char *more_remarks;
};

struct doc_project *submit_request_projects(const struct submit *self)
{
    const struct intake_result *result = &self->unpacked[SUBMIT_PROJECTS];
    const char *archive = self->input.filename ? self->input.filename : "upload.zip";
    size_t count = result->project_count, total = count + self->controls.project_count;
    struct doc_project *projects = mem_new_array(total + 1, sizeof *projects);
    for (size_t i = 0; i < total; i++) {
        const struct intake_project *from =
            i < count ? &result->projects[i] : &self->controls.projects[i - count];
        projects[i] = (struct doc_project){.name = from->name,
                                           .source = from->source ? from->source : archive,
                                           .bundle = from->bundle,
                                           .tree = from->tree,
                                           .bytes = from->source_bytes,
                                           .files = from->file_count,
                                           .test_files = total == 1 ? from->test_count : 0,
                                           .left_out = from->left_out,
                                           .failure = from->failure,
                                           .is_clusters = from->is_clusters,
                                           .student = from->student,
                                           .is_listed = from->is_listed,
                                           .lacks.room = intake_reason_is_limit(from->reason)};
        if (from->is_patch)
            projects[i].base = self->changed.base;
    }
    return projects;
}

/* Returns the notes as an owned array of rows. A last row counts the notes that do not fit, plus
 * `more` that were dropped earlier. `*rest` gets that row's owned text, or NULL. */
static struct doc_ignored *make_rows(const struct intake_note *notes, size_t count, size_t more,
                                     char **rest, size_t *row_count)
{
    size_t kept = count < DOC_IGNORED_MAX ? count : DOC_IGNORED_MAX - 1;
    struct doc_ignored *rows = mem_new_array(kept + 1, sizeof *rows);
    for (size_t i = 0; i < kept; i++)
        rows[i] = (struct doc_ignored){notes[i].path, notes[i].why, message_code(notes[i].message)};
    *rest = NULL;
    *row_count = kept;
    if (count - kept + more > 0 && kept < DOC_IGNORED_MAX) {
        *rest = mem_printf("and %zu more", count - kept + more);
        rows[(*row_count)++] = (struct doc_ignored){.path = "", .why = *rest};
    }
    return rows;
}

/* Puts the notes on the tests' settings before the other remarks. They matter most, because they
 * may show that a setting does not have its intended effect. */
static void add_notes(struct draft *self, const struct submit_grading *grading)
{
    size_t count = grading->note_count < DOC_IGNORED_MAX ? grading->note_count : DOC_IGNORED_MAX;
    size_t kept = self->req.remark_count < DOC_IGNORED_MAX - count ? self->req.remark_count
                                                                   : DOC_IGNORED_MAX - count;
    struct doc_ignored *rows = mem_new_array(count + kept + 1, sizeof *rows);
    for (size_t i = 0; i < count; i++)
        rows[i] = (struct doc_ignored){grading->notes[i].path, grading->notes[i].why,
                                       message_code(grading->notes[i].message)};
    if (kept > 0)
        memcpy(rows + count, self->remarks, kept * sizeof *rows);
    free(self->remarks);
    self->req.remarks = self->remarks = rows;
    self->req.remark_count = count + kept;
}

const char *submit_request_name(const struct submit_input *input)
{
    static const char *const defaults[SUBMIT_KINDS] = {[SUBMIT_REPOSITORIES] = STORE_UNNAMED_URLS,
                                                       [SUBMIT_SEARCH] = "search",
                                                       [SUBMIT_CHECK] = "check"};
    if (input->name || input->filename)
        return input->name ? input->name : input->filename;
    return defaults[input->kind] ? defaults[input->kind] : "upload.zip";
}

static void draft_init(struct draft *self, const struct submit *submit,
                       const struct submit_facts *facts)
{
    const struct submit_input *input = &submit->input;
    const struct intake_result *result = &submit->unpacked[SUBMIT_PROJECTS];
    const struct intake_result *tests = &submit->unpacked[SUBMIT_TESTS];
    *self =
        (struct draft){.projects = submit_request_projects(submit), .grading = submit->grading.doc};
    self->req =
        (struct doc_req){.created_ms = facts->now_ms,
                         .kind = input->kind == SUBMIT_REPOSITORIES ? DOC_GIT : DOC_ZIP,
                         .name = submit_request_name(input),
                         .options = input->options.doc,
                         .body = input->digest,
                         .key = input->key,
                         .by = input->by,
                         .who = input->who,
                         .env = doc_words_of(&submit->env_names),
                         .given_variables = doc_words_of(&submit->grading.variables),
                         .given_services = submit->grading.services,
                         .given_setup = submit->grading.setup,
                         .given_as_of = *submit->grading.as_of ? submit->grading.as_of : NULL,
                         .statuses = input->git.statuses,
                         .search = input->kind == SUBMIT_SEARCH ? &input->search.search : NULL,
                         .grading = submit->grading.is_stated ? &self->grading : NULL,
                         .hand_in.assignment = input->assignment,
                         .is_class = input->options.layout == INTAKE_LAYOUT_CLASS,
                         .projects = self->projects,
                         .project_count = result->project_count + submit->controls.project_count};
    self->req.ignored = self->ignored =
        make_rows(result->ignored, result->ignored_count, result->ignored_more, &self->more_ignored,
                  &self->req.ignored_count);
    self->req.remarks = self->remarks =
        make_rows(result->remarks, result->remark_count, result->remarks_more, &self->more_remarks,
                  &self->req.remark_count);
    if (submit->grading.note_count > 0)
        add_notes(self, &submit->grading);
    if (tests->project_count > 0)
        self->req.overlay = tests->projects[0].bundle;
    rules_store(&self->req);
    if (self->req.search)
        return;
    self->req.user = access_user_of(&input->viewer);
    self->req.services = facts->services;
    self->req.pythons = facts->pythons;
    self->req.given_python = submit->grading.python;
    self->req.sets = submit->inherited.sets;
    /* `pytest --mesh` always sends this layout, but not always `pytest_args`. */
    self->req.options.has_own_command = input->options.layout == INTAKE_LAYOUT_WHOLE;
}

static void draft_fini(struct draft *self)
{
    free(self->projects);
    free(self->ignored);
    free(self->remarks);
    free(self->more_ignored);
    free(self->more_remarks);
}

/* The option `mirror` needs the caller's minor version of Python. Refusing it here lets the caller
 * choose another mode at once, and leaves no failed evaluation. */
static int check_mirror(const struct doc_req *req, struct err *err)
{
    const char *python = req->options.python;
    if (!req->options.is_mirror || !python)
        return 0;
    for (size_t i = 0; i < req->pythons.count; i++)
        if (doc_python_minor(req->pythons.items[i]) == doc_python_minor(python))
            return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "python-missing", "no node has Python %s", python);
}

int submit_request_build(const struct submit *self, const struct submit_facts *facts,
                         struct delta *out, struct err *err)
{
    struct draft draft;
    draft_init(&draft, self, facts);
    delta_copy(&(struct delta){.id = facts->free_id, .req = &draft.req}, out);
    draft_fini(&draft);
    return check_mirror(out->req, err);
}

static int build_request(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    (void)out;
    return submit_request_build(self, facts, &self->delta, err);
}

const struct submit_stage submit_stage_build_request = {.begin = build_request};
