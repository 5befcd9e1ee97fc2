/* The stages that check a submission's settings before anything is stored, and add the control
 * runs of an instructor's tests: the empty project, and the solution. */
#include "node/submit/stages.h"

#include "node/submit/submit_run.h"
#include "proto/base/mem.h"
#include "runner/intake/given/solution.h"

#include <string.h>

#define SUBMIT_RESULTS_MAX 200000 /* as many as a final result can carry to the other nodes */

/* The instructor's tests; NULL if there are none. */
static const struct intake_project *tests_of(const struct submit *self)
{
    const struct intake_result *tests = &self->unpacked[SUBMIT_TESTS];
    return tests->project_count > 0 ? &tests->projects[0] : NULL;
}

static int check_controls(const struct submit *self, const struct given *given, struct err *err)
{
    bool needs_tests = self->input.kind == SUBMIT_CHECK || self->input.rerun.has_tests ||
                       self->input.options.has_solution ||
                       (given && doc_hash_is_set(&given->solution.bundle));
    if (self->grading.doc.module_count > 0 || !needs_tests)
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                      "no file of the instructor's defines a test, so there is nothing to check%s",
                      self->input.options.has_solution ? "; are the tests and the solution swapped?"
                                                       : "");
}

/* Checks that each path of the option `paths` exists in the upload. Repositories are not checked,
 * because their files are known only after cloning. */
static int check_paths(struct submit *self, struct err *err)
{
    const struct doc_options *options = &self->input.options.doc;
    uint32_t found =
        self->unpacked[SUBMIT_PROJECTS].paths_found | self->unpacked[SUBMIT_TESTS].paths_found;
    size_t at = 0;
    while (at < options->path_count && found >> at & 1)
        at++;
    if (at == options->path_count || !self->input.has_archive[SUBMIT_PROJECTS])
        return 0;
    self->outcome.field = "options.paths";
    return err_refuse(err, ERR_UNPROCESSABLE, "path-missing", "no project has %.200s",
                      options->paths[at]);
}

static int check_settings(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    struct submit_input *input = &self->input;
    struct submit_grading *grading = &self->grading;
    const struct intake_project *tests = tests_of(self);
    const struct given *given = tests ? tests->given : NULL;
    (void)out;
    input->options.has_solution = input->has_archive[SUBMIT_SOLUTION];
    if (submit_grading_read(grading, given, &input->options, err) ||
        check_controls(self, given, err))
        return err->code;
    uint64_t seed = input->seed ? input->seed : facts->random % ID_EVAL_MAX + 1;
    if (tests)
        rules_store_in_tests(seed, &grading->doc);
    bool has_modules = grading->doc.module_count > 0;
    grading->doc.trusts_tests = input->options.trusts_tests && has_modules;
    grading->doc.loads_own_plugins &= has_modules;
    grading->doc.is_timeout_chosen &= has_modules;
    grading->doc.listed = doc_words_of(&grading->listed).items;
    grading->doc.listed_count = grading->listed.count;
    if (has_modules && !input->assignment) {
        grading->doc.uses = doc_words_of(&grading->uses).items;
        grading->doc.use_count = grading->uses.count;
    }
    if (grading->doc.folder && !has_modules)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                          "%.200s: folder needs test modules", grading->path);
    size_t projects = self->unpacked[SUBMIT_PROJECTS].project_count +
                      input->options.earlier.student_count + DOC_CONTROLS;
    if (projects * grading->doc.module_count > SUBMIT_RESULTS_MAX)
        return err_refuse(
            err, ERR_UNPROCESSABLE, "tests-refused",
            "%zu projects and %zu test modules give more than %d results, which is the "
            "limit of an evaluation; send the class in parts",
            projects - DOC_CONTROLS, grading->doc.module_count, SUBMIT_RESULTS_MAX);
    if (submit_run_check(&(struct doc_req){.options = input->options.doc, .grading = &grading->doc},
                         err))
        return err->code;
    submit_grading_note_fields(grading, &input->unknown_fields);
    submit_grading_note_limit(grading, input->options.doc.timeout_s, facts->module_timeout_ms);
    if (input->env.len > 0 && has_modules)
        submit_grading_note_env(grading);
    return check_paths(self, err);
}

const struct submit_stage submit_stage_check = {.begin = check_settings};

/* Names all kinds of slips at once, because forcing the request overrides them all. A preview of an
 * upload changes nothing, and shows them as notes. */
static int refuse_slips(struct submit *self, const struct submit_facts *facts,
                        struct submit_effect *out, struct err *err)
{
    const struct opt_list *slips = &self->grading.slips;
    owned_buf text = BUF_INIT;
    (void)facts;
    (void)out;
    for (size_t i = 0; i < slips->count; i++)
        if (self->input.is_forced || self->input.kind == SUBMIT_PREVIEW)
            submit_grading_note(&self->grading, slips->items[i]);
        else
            buf_printf(&text, "%s%s", i > 0 ? ". Also, " : "", slips->items[i]);
    return text.len > 0 ? err_refuse(err, ERR_CONFLICT, "slip", "%s", buf_str(&text)) : 0;
}

const struct submit_stage submit_stage_refuse_slips = {.begin = refuse_slips};

/* ---- controls -------------------------------------------------------------------------------- */

/* These names cannot clash, because layout_name_clean() allows no brackets in project names. */
static const char *const control_names[DOC_CONTROLS] = {"[empty]", "[solution]"};

static int pack_empty(struct submit *self, const struct submit_facts *facts,
                      struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->grading.doc.module_count > 0)
        *out = (struct submit_effect){.kind = SUBMIT_PACK};
    return 0;
}

static struct intake_project take_project(struct intake_result *from)
{
    struct intake_project project = from->projects[0];
    from->projects[0] = (struct intake_project){0};
    return project;
}

/* Finds the model solution: the form's field "solution", or else the one that testmesh.ini names.
 * Returns false if there is neither. */
static bool find_solution(struct submit *self, struct intake_project *out)
{
    const struct intake_project *tests = tests_of(self);
    const struct given_solution *named = &tests->given->solution;
    if (self->unpacked[SUBMIT_SOLUTION].project_count > 0) {
        *out = take_project(&self->unpacked[SUBMIT_SOLUTION]);
        return true;
    }
    if (!doc_hash_is_set(&named->bundle))
        return false;
    int folder_len = (int)(strrchr(tests->path, '/') - tests->path);
    *out =
        (struct intake_project){.path = mem_printf("%.*s/" SOLUTION_FILE, folder_len, tests->path),
                                .bundle = named->bundle,
                                .tree = named->tree,
                                .source_bytes = named->source_bytes,
                                .has_only_documents = named->has_only_documents,
                                .file_count = named->file_count};
    return true;
}

static int add_controls(struct submit *self, const struct submit_event *event,
                        const struct submit_facts *facts, struct err *err)
{
    struct intake_result *controls = &self->controls;
    (void)facts;
    if (event->err)
        return (*err = *event->err).code;
    controls->projects = mem_new_array(DOC_CONTROLS, sizeof *controls->projects);
    controls->projects[DOC_CONTROL_EMPTY] = take_project(event->unpacked);
    controls->project_count = 1 + find_solution(self, &controls->projects[DOC_CONTROL_SOLUTION]);
    self->grading.doc.control_count = (uint32_t)controls->project_count;
    for (size_t i = 0; i < DOC_CONTROLS && i < controls->project_count; i++) {
        free(controls->projects[i].name);
        controls->projects[i].name = mem_strdup(control_names[i]);
    }
    if (!controls->projects[DOC_CONTROL_SOLUTION].path && self->input.options.earlier.has_solution)
        submit_grading_note(&self->grading, "they are checked on the earlier solution");
    return 0;
}

const struct submit_stage submit_stage_add_controls = {pack_empty, add_controls};

/* In a rerun without new tests, a new solution is the only new control. */
static int take_solution(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    (void)facts, (void)out, (void)err;
    if (!self->input.rerun.has_solution)
        return 0;
    struct intake_project solution = take_project(&self->unpacked[SUBMIT_SOLUTION]);
    free(solution.name);
    solution.name = mem_strdup(control_names[DOC_CONTROL_SOLUTION]);
    self->controls =
        (struct intake_result){.projects = mem_dup(&solution, sizeof solution), .project_count = 1};
    return 0;
}

const struct submit_stage submit_stage_take_solution = {.begin = take_solution};
