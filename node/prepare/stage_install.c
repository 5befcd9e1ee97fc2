/* stage_install: installs the project itself, if its recipe has a build. The build runs in a job, in an
 * environment of what it asks for; what it leaves is a layer beside the tree, for jobs of this tree
 * alone:
 *
 *   DIR/<unit>/installed-<environment>-<folder's name>/
 *
 * The environment of the tests, which others share, never sees any of it. Without the layer the
 * tests are run as they are. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"
#include "runner/env/transcript.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

/* Whoever asked for all or nothing, or for what the cluster failed to do, has nothing. */
static bool is_fatal(const struct prepare_work *work, enum blame blame)
{
    const struct recipe *recipe = &work->self.recipe;
    bool is_needed = recipe->build.is_explicit || recipe->build.makes;
    return (is_needed && work->req->options.has_strict_verdicts) ||
           (recipe->build.is_explicit && (recipe->packages.needs_all || blame == BLAME_CLUSTER));
}

static enum stage_result fail(struct prepare_work *work, enum blame blame, const char *words)
{
    const char *makes = work->self.recipe.build.makes;
    stage_release_env(work);
    if (work->plan.is_built)
        return stage_fail(work, BLAME_CLUSTER, "the build failed, unlike in the project's first preparation: %.600s", words);
    if (is_fatal(work, blame)) {
        owned_mem char *text = mem_printf("installing the project: %s", words);
        return stage_fail_modules(work, blame, text);
    }
    char *note =
        mem_printf("the project could not be built, and its tests are run without %s: %.600s",
                   makes ? makes : "the build", words);
    bool is_ours = blame == BLAME_CLUSTER || work->self.lacks_tools;
    if (work->self.recipe.build.is_explicit ||
        (makes && !work->self.describe.build_makes_only_version))
        stage_repair(work, is_ours ? REPAIR_INCOMPLETE : REPAIR_FAILED,
                     mem_printf("%s; --fail-under 100 accepts a run without the build", note));
    stage_note_as(work, MESSAGE_FAILED_BUILD, note);
    return STAGE_DONE;
}

static bool has_sandbox(const struct prepare_work *work)
{
    return env_store_has_jails(work->host->config.envs);
}

/* Of both stages: a project that is installed needs no packages for its build. */
static char *key(struct prepare_work *work)
{
    const struct recipe *recipe = &work->self.recipe;
    /* The settings have the version, which may differ for one tree. */
    const char *settings = recipe->build.is_declared ? recipe->project_settings : NULL;
    owned_mem char *kind = settings ? mem_printf("installed-%016" PRIx64, hash_u64(settings, strlen(settings))) : mem_strdup("installed");
    return has_sandbox(work) ? stage_layer_key(work, kind) : NULL;
}

static bool load(struct prepare_work *work)
{
    stage_release_env(work);
    work->is_installed = true;
    return true;
}

/* ---- the packages of the build --------------------------------------------------------------- */

static enum stage_result ask_for_build_env(struct prepare_work *work, const char *more)
{
    struct env_store *envs = work->host->config.envs;
    owned_list_texts wanted = {0};
    struct err err = ERR_INIT;
    if (env_store_read(envs, work->self.recipe.build.packages, true, &wanted, &err))
        return fail(work, BLAME_PROJECT, err.text);
    buf_puts(&wanted.requirements, more);
    return stage_acquire_tools(work, buf_str(&wanted.requirements));
}

static enum stage_result start_packages(struct prepare_work *work)
{
    if (has_sandbox(work))
        return ask_for_build_env(work, "");
    if (work->plan.is_built)
        return fail(work, BLAME_CLUSTER, "this node has no sandbox");
    if (work->self.recipe.build.is_explicit)
        stage_note_as(work, MESSAGE_FAILED_BUILD,
                      mem_strdup("install = editable needs a sandbox; the project "
                                 "is on the path, but not installed"));
    else if (work->self.recipe.build.is_declared)
        stage_note_as(work, MESSAGE_FAILED_BUILD,
                      mem_strdup("the project is not built, because that needs a sandbox"));
    return STAGE_DONE;
}

static enum stage_result finish_packages(struct prepare_work *work, const struct operation_end *end)
{
    const struct env_failure *failure = end->env_failure;
    assert(!work->held_env);
    work->held_env = end->env;
    if (end->env)
        return STAGE_DONE;
    buf_puts(&work->self.setup_log, failure->log ? failure->log : "");
    if (strcmp(failure->reason, ENV_FAILED_BUILD) == 0)
        stage_note_failed_build(work, work->python);
    return fail(work, failure->blame, failure->message);
}

const struct stage stage_build_packages = {.count = stage_count_builds,
                                           .key = key,
                                           .load = load,
                                           .start = start_packages,
                                           .finish = finish_packages,
                                           .layer = STAGE_BELOW_TREE};

/* ---- the build ------------------------------------------------------------------------------- */

static size_t count_ready(const struct prepare_work *work) { return work->held_env != NULL; }

static enum stage_result start_build(struct prepare_work *work)
{
    const struct recipe_build *build = &work->self.recipe.build;
    struct err err = ERR_INIT;
    assert(build->packages && build->backend_path.count < JOB_ARGS_MAX);
    if (stage_open_output(work, &err))
        return fail(work, BLAME_CLUSTER, err.text);
    struct job_spec spec = stage_job(work, JOB_INSTALL, work->held_env);
    if (work->run) /* run.json names the folder to build */
        spec.layers[spec.layer_count++] = work->run;
    spec.args[spec.arg_count++] = build->backend;
    for (size_t i = 0; i < build->backend_path.count; i++)
        spec.args[spec.arg_count++] = build->backend_path.items[i];
    if (operation_start_job(&work->operation, work->host->config.engine, &spec, &err))
        return fail(work, BLAME_CLUSTER, err.text);
    return STAGE_PENDING;
}

/* A backend's own error often names only the command that has failed. */
static enum stage_result fail_build(struct prepare_work *work, const struct job_result *result,
                                    const char *error)
{
    owned_mem char *cause = transcript_find_compiler_error(buf_str(&result->output.kept));
    owned_mem char *both = cause ? mem_printf("%.300s; %s", cause, error) : NULL;
    stage_note_failed_build(work, work->python);
    return fail(work, BLAME_PROJECT, both ? both : error);
}

/* A backend may ask for more packages once, when it has seen the project. */
static enum stage_result take_report(struct prepare_work *work, const struct job_result *result)
{
    struct err err = ERR_INIT;
    owned_json *report = stage_read_report(result);
    const char *more = json_in_str(report, "requires", NULL);
    stage_release_env(work);
    if (more && work->order.attempt > 0)
        return fail(work, BLAME_PROJECT, "its build keeps asking for more packages");
    if (more)
        return ask_for_build_env(work, more);
    if (json_in_int(report, "installed", 0) <= 0)
        return fail_build(work, result, json_in_str(report, "error", "its build returned nothing"));
    if (stage_keep_output(work, &err))
        return fail(work, BLAME_CLUSTER, err.text);
    work->is_installed = true;
    return STAGE_DONE;
}

static enum stage_result finish_build(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *job = end->job;
    if (!job) {
        enum stage_result result = finish_packages(work, end);
        return work->held_env ? STAGE_AGAIN : result;
    }
    buf_append(&work->self.setup_log, buf_str(&job->output.kept), job->output.kept.len);
    if (job->verdict.outcome != OUTCOME_PASSED)
        return fail(work, job->verdict.blame, job->verdict.message);
    return take_report(work, job);
}

const struct stage stage_install = {.count = count_ready,
                                    .key = key,
                                    .load = load,
                                    .start = start_build,
                                    .finish = finish_build,
                                    .layer = STAGE_BELOW_TREE,
                                    .activity = "building the project"};
