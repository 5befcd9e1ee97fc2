/* Builds a project's recipe: its Python, packages, build, services, set-up commands and arguments
 * for pytest. Each choose_*() function decides one part. In general the request overrides the
 * instructor's settings (`given_*`), which override the project's files. If another node has
 * prepared the project already, its recorded choices (`plan`) come first, so that all nodes test
 * alike. */
#include "node/prepare/recipe.h"

#include "node/doc/start_first.h"
#include "node/doc/unordered.h"
#include "node/prepare/job_options.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static_assert(DOC_ARGS_MAX <= JOB_ARGS_MAX, "a job takes all arguments of a request");
static_assert(VARIABLES_MAX == DOC_WORDS_MAX, "a document has the names of all variables");
static_assert((int)DOC_DIST_LOADFILE == DIST_LOADFILE && (int)DOC_DIST_LOAD == DIST_LOAD,
              "a request stores the index of the choice");

static struct recipe_python choose_python(const struct recipe_inputs *inputs)
{
    const struct describe *project = inputs->project;
    const struct doc_req *req = inputs->req;
    bool is_met = project->python && !project->is_python_unmet;
    struct recipe_python python = {.is_requested = req->options.python != NULL,
                                   .version = project->python,
                                   .is_wish = project->is_python_wish,
                                   .unmet = is_met ? NULL : project->requires_python};
    if (req->pythons.count == 0 || (req->options.python && !python.version))
        return python;
    python.is_required = req->options.has_strict_verdicts && !python.is_wish;
    if (!python.version)
        python.version = req->pythons.items[0];
    return python;
}

static struct recipe_packages choose_packages(const struct recipe_inputs *inputs)
{
    const struct doc_options *options = &inputs->req->options;
    return (struct recipe_packages){
        .needs_all = options->has_strict_requirements || options->has_strict_verdicts,
        .as_of = *inputs->project->as_of ? inputs->project->as_of : NULL,
        .versions = inputs->plan.versions,
        .leave_out = inputs->plan.leave_out};
}

static struct recipe_build choose_build(const struct describe *project)
{
    if (!project->editable && !project->build_makes && !project->is_build_declared)
        return (struct recipe_build){0};
    return (struct recipe_build){
        .packages = &project->build,
        .backend = project->build_backend,
        .backend_path = {(const char *const *)project->build_path, project->build_path_count},
        .is_explicit = project->editable,
        .is_declared = project->is_build_declared,
        .makes = project->build_makes};
}

static struct recipe_services choose_services(const struct recipe_inputs *inputs)
{
    const struct doc_req *req = inputs->req;
    return (struct recipe_services){.is_requested = req->options.services || req->given_services,
                                    .wanted = inputs->project->services,
                                    .usable = inputs->plan.services};
}

/* `asked` is the command of the request or the instructor. An empty one turns the others off. */
static struct recipe_setup choose_setup(const struct setting_value *asked,
                                        const struct describe_setup *project_setup)
{
    if (asked->is_set)
        return (struct recipe_setup){.commands = {&asked->text, *asked->text != '\0'}};
    return (struct recipe_setup){
        .commands = {(const char *const *)project_setup->commands, project_setup->count},
        .folder = project_setup->folder,
        .is_of_tox = project_setup->is_of_tox,
        .is_of_job = project_setup->is_of_job};
}

static struct recipe_pytest choose_pytest(const struct doc_options *options)
{
    return (struct recipe_pytest){.args = {options->pytest_args, options->pytest_arg_count},
                                  .directory = options->directory,
                                  .is_command = job_options_is_command(options)};
}

static void add_variable(struct recipe_variables *self, enum setting_source source,
                         const char *item)
{
    assert(self->count < countof(self->items));
    assert(self->count == 0 || self->sources[self->count - 1] <= source);
    self->sources[self->count] = source;
    self->items[self->count++] = item;
}

void recipe_gather(struct setting_sources *out, const struct doc_req *req, bool has_given_tests)
{
    const struct doc_options *options = &req->options;
    *out = (struct setting_sources){.mode = has_given_tests      ? IN_CLASS
                                            : options->is_mirror ? IN_MIRROR
                                                                 : IN_PROJECT};
    if (options->is_undivided || options->dist != DOC_DIST_AS_SET)
        setting_offer_number(out, SETTING_DIST, FROM_REQUEST, options->dist);
    if (options->is_independent)
        setting_offer(out, SETTING_INDEPENDENT, FROM_REQUEST, "yes");
    if (options->has_strict_verdicts)
        setting_offer(out, SETTING_PRELOAD, FROM_DEFAULT, "no");
    setting_offer(out, SETTING_TOX, FROM_REQUEST, options->tox);
    setting_offer(out, SETTING_AS_OF, FROM_REQUEST, options->as_of);
    setting_offer(out, SETTING_AS_OF, FROM_INSTRUCTOR, req->given_as_of);
    setting_offer(out, SETTING_SETUP, FROM_REQUEST, options->setup);
    setting_offer(out, SETTING_SETUP, FROM_INSTRUCTOR, req->given_setup);
}

static void resolve_settings(struct recipe *self, const struct recipe_inputs *inputs,
                             struct opt_list *notes)
{
    struct setting_sources sources;
    recipe_gather(&sources, inputs->req, inputs->has_given_tests);
    /* describe.py has read a file's `setup`, which runs in that file's folder. */
    struct setting_value setup = setting_resolve(&sources, SETTING_SETUP);
    (void)setting_offer_file(&sources, inputs->project->settings);
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        self->settings[setting] = setting_resolve(&sources, setting);
    self->settings[SETTING_SETUP] = setup;
    /* An instructor gets such notes at the upload. */
    static const enum setting_source noted[] = {FROM_PROJECT, FROM_REQUEST};
    for (size_t i = 0; i < countof(noted); i++) {
        owned_mem char *note = setting_explain_ignored(&sources, noted[i]);
        if (note)
            opt_list_add(notes, note);
    }
}

void recipe_init(struct recipe *self, const struct recipe_inputs *inputs, struct opt_list *notes)
{
    const struct describe *project = inputs->project;
    const struct doc_req *req = inputs->req;
    assert(project->lists[LIST_BASIC].requirements);
    *self = (struct recipe){.tox = project->tox,
                            .python = choose_python(inputs),
                            .packages = choose_packages(inputs),
                            .build = choose_build(project),
                            .services = choose_services(inputs),
                            .manage = project->manage,
                            .pytest = choose_pytest(&req->options),
                            .project_settings = project->run};
    resolve_settings(self, inputs, notes);
    self->setup = choose_setup(&self->settings[SETTING_SETUP], &project->setup);
    for (size_t i = 0; i < req->given_variables.count; i++)
        add_variable(&self->variables, FROM_INSTRUCTOR, req->given_variables.items[i]);
    for (size_t i = 0; i < req->options.variables.count; i++)
        if (!start_first_is_variable(req->options.variables.items[i]) &&
            !unordered_is_variable(req->options.variables.items[i]))
            add_variable(&self->variables, FROM_REQUEST, req->options.variables.items[i]);
}

void recipe_fill_job(const struct recipe *self, const struct doc_options *options,
                     const struct variables *secrets, struct job_spec *spec)
{
    static const enum job_coverage coverages[] = {[DOC_COVERAGE_AS_SET] = JOB_COVERAGE_AS_SET,
                                                  [DOC_COVERAGE_DATA] = JOB_COVERAGE_DATA,
                                                  [DOC_COVERAGE_REPORT] = JOB_COVERAGE_REPORT};
    assert(self->pytest.args.count <= JOB_ARGS_MAX);
    for (spec->arg_count = 0; spec->arg_count < self->pytest.args.count; spec->arg_count++)
        spec->args[spec->arg_count] = self->pytest.args.items[spec->arg_count];
    spec->asked = (struct job_asked){.is_strict = options->has_strict_verdicts,
                                     .is_as_pytest = recipe_is_as_pytest(self, options),
                                     .avoids_preload = !self->settings[SETTING_PRELOAD].number,
                                     .is_command = self->pytest.is_command,
                                     .is_mirror = options->is_mirror,
                                     .directory = self->pytest.directory,
                                     .coverage = coverages[options->coverage],
                                     .fetch = options->fetch.items,
                                     .fetch_count = options->fetch.count,
                                     .variables = self->variables.items,
                                     .variable_count = self->variables.count,
                                     .secrets = secrets->bytes,
                                     .secrets_len = secrets->len};
}
