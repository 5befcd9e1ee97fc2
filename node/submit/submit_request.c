/* submit_request: builds the `struct doc_req` with which a new evaluation's document begins: its
 * projects, options, marking and remarks. Its rules depend on the oldest release in the mesh. */
#include "node/submit/stages.h"

#include "node/doc/doc_copy.h"
#include "node/store/store.h"
#include "node/submit/submit_run.h"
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
    char *older; /* the remark about a node of an earlier release; or NULL */
};

/* Returns an owned array of the projects, followed by the controls (the empty project and the
 * solution). */
static struct doc_project *make_projects(const struct submit *self,
                                         const struct submit_facts *facts)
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
                                           .is_listed = from->is_listed};
        projects[i].lacks.room = facts->version >= rules_first_version(RULE_UNMARKED_LIMITS) &&
                                 intake_reason_is_limit(from->reason);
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

/* Returns whether the marking uses a feature that the oldest rules, which have no seed, would
 * ignore. */
static bool needs_seed(const struct doc_grading *grading)
{
    for (size_t i = 0; i < grading->point_count; i++)
        if (grading->points[i].milli == 0 || grading->points[i].is_extra)
            return true;
    return grading->control_count > DOC_CONTROL_SOLUTION || grading->keeps_own ||
           doc_has_format(grading) || grading->placement ||
           rules_apply_to_tests(grading, RULE_REAL_RUNNERS);
}

/* Returns the newest rules that all nodes understand, so that both releases can work during an
 * upgrade. A request that older nodes would misread is offered newer rules anyway. For example,
 * they would show a limited user's evaluation as the staff's. */
static struct rules offer_rules(const struct draft *self, const struct submit *submit,
                                unsigned version)
{
    const struct submit_input *input = &submit->input;
    struct rules rules = rules_of_mesh(version);
    if (access_user_of(&input->viewer).is_limited)
        rules = rules_with(rules, RULE_OWNERS);
    if (submit_run_needs_rules(&self->req) || input->kind == SUBMIT_CHECK ||
        needs_seed(&self->grading))
        rules = rules_with(rules, RULE_RUN_OPTIONS);
    /* An older node may have joined since the unpacking. It must not get a bundle with a file
     * listing. */
    bool inherits_listing = input->kind == SUBMIT_RERUN && submit->changed.is_listed;
    if (self->projects[0].is_listed && !inherits_listing)
        rules = rules_with(rules, RULE_FILE_LISTINGS);
    return rules;
}

/* Sets the fields that only some rules have, and explains what an older node prevents. */
static void follow_rules(struct draft *self, const struct submit *submit,
                         const struct submit_facts *facts)
{
    struct doc_req *req = &self->req;
    if (rules_apply(req, RULE_OWNERS))
        req->user = access_user_of(&submit->input.viewer);
    if (rules_apply(req, RULE_SERVICES))
        req->services = facts->services;
    if (rules_apply(req, RULE_ONE_PYTHON)) {
        req->pythons = facts->pythons;
        req->given_python = submit->grading.python;
    }
    if (rules_apply(req, RULE_PROJECT_TOOLS)) {
        /* Every release of `pytest --mesh` sends this layout, but not always `pytest_args`. */
        req->options.has_own_command = submit->input.options.layout == INTAKE_LAYOUT_WHOLE;
        return;
    }
    if (rules_apply(req, RULE_RUN_OPTIONS)) {
        self->older = mem_printf("%s runs an earlier release: tox and build backends are not "
                                 "asked in this evaluation, and no recipe is stored",
                                 facts->oldest);
        return;
    }
    self->older = mem_printf("%s runs an earlier release: there a skip may replace a failure, and "
                             "errors that belong to no test do not count in this evaluation%s",
                             facts->oldest,
                             self->grading.module_count > 0
                                 ? "; its marks follow the rules of that release, and the "
                                   "instructor's tests are not checked"
                                 : "");
    self->req.project_count -= self->grading.control_count;
    self->grading.control_count = 0;
    rules_store_in_tests(RULES_NONE, 0, &self->grading);
}

static void remark_on_older(struct draft *self)
{
    size_t at = self->req.remark_count - (self->req.remark_count == DOC_IGNORED_MAX);
    self->req.remarks = self->remarks = mem_resize(self->remarks, at + 1, sizeof *self->remarks);
    self->remarks[at] = (struct doc_ignored){.path = "", .why = self->older};
    self->req.remark_count = at + 1;
}

static const char *name_of(const struct submit_input *input)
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
        (struct draft){.projects = make_projects(submit, facts), .grading = submit->grading.doc};
    self->req =
        (struct doc_req){.created_ms = facts->now_ms,
                         .kind = input->kind == SUBMIT_REPOSITORIES ? DOC_GIT : DOC_ZIP,
                         .name = name_of(input),
                         .options = input->options.doc,
                         .body = input->digest,
                         .key = input->key,
                         .by = input->by,
                         .who = facts->version >= DOC_VERSION_WHO ? input->who : 0,
                         .env = doc_words_of(&submit->env_names),
                         .given_variables = doc_words_of(&submit->grading.variables),
                         .given_services = submit->grading.services,
                         .given_setup = submit->grading.setup,
                         .given_as_of = *submit->grading.as_of ? submit->grading.as_of : NULL,
                         .statuses = input->git.statuses,
                         .search = input->kind == SUBMIT_SEARCH ? &input->search.search : NULL,
                         .grading = submit->grading.is_stated ? &self->grading : NULL,
                         .hand_in.assignment = input->assignment,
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
    struct rules offered = offer_rules(self, submit, facts->version);
    enum rules_occasion occasion = self->req.search ? RULES_FOR_SEARCH : RULES_FOR_UPLOAD;
    rules_store(rules_choose(occasion, offered, RULES_NONE), &self->req);
    if (rules_apply(&self->req, RULE_VERSION_SETS))
        self->req.sets = submit->inherited.sets;
    if (!rules_apply(&self->req, RULE_LEFT_OUT_FILES))
        for (size_t p = 0; p < self->req.project_count; p++)
            self->projects[p].left_out = NULL;
    if (!self->req.search)
        follow_rules(self, submit, facts);
    if (self->older)
        remark_on_older(self);
}

static void draft_fini(struct draft *self)
{
    free(self->projects);
    free(self->ignored);
    free(self->remarks);
    free(self->more_ignored);
    free(self->more_remarks);
    free(self->older);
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
    const char *key = submit_run_find_recipe_key(out->req);
    if (facts->version >= DOC_VERSION_RECIPES)
        key = NULL;
    if (out->req->options.together.count > 0 && facts->version < DOC_VERSION_TOGETHER)
        key = "together";
    if (key)
        return err_refuse(err, ERR_UNAVAILABLE, "mesh-upgrading",
                          "%s runs an earlier release, which does not support \"%s\"",
                          facts->oldest, key);
    return check_mirror(out->req, err);
}

static int build_request(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    (void)out;
    return submit_request_build(self, facts, &self->delta, err);
}

const struct submit_stage submit_stage_build_request = {.begin = build_request};
