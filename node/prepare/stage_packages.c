/* stage_packages: acquires the environment (the installed packages) for a project's tests. The
 * store of environments builds and caches it.
 *
 * The stage runs for each alternative list of packages until one can be installed. If packages are
 * missing for a Python that the project only prefers, the list gets a second attempt with the
 * default Python, and the more complete environment is used. If nothing has chosen the Python, the
 * store may instead answer with one for which more of the packages have wheels. */
#include "node/prepare/stage.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static_assert(ENV_MISSING_MAX <= DOC_LEFT_OUT_MAX, "a plan names all that is left out");

/* Whether the option `with` chooses a version of the package with which `note` begins. */
static bool is_overruled_by_user(const struct doc_words *with, const char *note)
{
    for (size_t i = 0; i < with->count; i++)
        if (strpbrk(with->items[i], "<=>") && requirements_name_same_package(with->items[i], note))
            return true;
    return false;
}

/* Adds each line of `text` as a note for the user. The user's own choices are no caveats. */
static void note_lines(struct prepare_work *work, enum message message, const char *text)
{
    for (; *text != '\0'; text += strcspn(text, "\n") + 1)
        stage_note_as(work,
                      is_overruled_by_user(&work->req->options.with, text) ? MESSAGE_NONE : message,
                      mem_strndup(text, strcspn(text, "\n")));
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

/* Makes `text` visible to later jobs as .testmesh/<name>. The file lies in a folder of its own,
 * which requests with the same description of the project share. */
static void write_job_file(struct prepare_work *work, const char *name, const char *text)
{
    if (!text || *text == '\0')
        return;
    owned_mem char *layer =
        mem_printf("%s/" CACHE_RUN_PREFIX "%016" PRIx64 "%s", work->unit, work->description_key,
                   work->self.recipe.packages.is_strict ? "-strict" : "");
    owned_mem char *folder = mem_printf("%s/.testmesh", layer);
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    struct err err = ERR_INIT;
    if (file_make_dirs(folder, 0755, &err) ||
        cache_write_file(path, text, strlen(text), 0644, &err)) {
        log_warn("run_not_kept", "%s", err.text);
        return;
    }
    free(work->run);
    work->run = steal_ptr(&layer);
}

static size_t count_lists(const struct prepare_work *work)
{
    return work->self.env ? 0 : work->self.recipe.packages.list_count;
}

static void note_fallback(struct prepare_work *work, const char *failed, const char *next)
{
    assert(work->failure.message);
    stage_note_as(work, MESSAGE_CHANGED_REQUIREMENT,
                  mem_printf("%s could not be installed, so the tests get %s: %.400s", failed,
                             strcmp(next, "none") == 0 ? "no packages" : next,
                             work->failure.message));
}

/* Says whether the current list is a trial: it is installed completely, or else passed over. */
static bool is_trial(const struct prepare_work *work)
{
    return work->order.item < work->self.recipe.packages.trial_count;
}

/* Rejects a trial, so that the next list is tried. If the project's plan prescribes the list,
 * another node has installed it, so the failure is blamed on the mesh and there is no fallback. */
static enum stage_result end_trial(struct prepare_work *work, const char *why)
{
    enum stage_result result =
        stage_fail_modules(work, work->plan.list ? BLAME_CLUSTER : BLAME_PROJECT, why);
    return result == STAGE_FAILED ? STAGE_REJECTED : result;
}

/* Call it when the list has failed. The note's code withholds the mark (node/score/summary.c). */
static void note_missing_source(struct prepare_work *work)
{
    if (work->lacks_source && work->is_as_author && rules_have(work->rules, RULE_PACKAGE_ORIGINS))
        stage_note_as(work, MESSAGE_UNSUPPORTED,
                      mem_strdup("the mesh cannot install from a source that the project names: "
                                 "`pytest --mesh` uses the packages of your own environment"));
}

/* Returns the Python of the current attempt. */
static const char *get_python(const struct prepare_work *work)
{
    return work->order.attempt > 0 ? work->other_python : work->python;
}

/* Appends the versions for `env_request.other_pythons`. The choice is made once, by the first node.
 */
static void put_other_pythons(const struct prepare_work *work, struct buf *out)
{
    const struct describe *project = &work->self.describe;
    if (work->plan.python || work->order.attempt > 0 || *work->choices.fitting_python ||
        package_date_python(&work->choices.aged))
        return;
    for (size_t i = 0; i < project->other_python_count; i++) {
        const char *local = stage_find_python(work, project->other_pythons[i]);
        if (local)
            buf_printf(out, "%s ", local);
    }
}

static enum stage_result start(struct prepare_work *work)
{
    const struct recipe_packages *packages = &work->self.recipe.packages;
    const struct order *position = &work->order;
    const struct describe_list *list = packages->lists[position->item];
    struct env_store *envs = work->host->config.envs;
    owned_list_texts wanted = {0};
    struct err err = ERR_INIT;
    if (position->item > 0)
        note_fallback(work, packages->lists[position->item - 1]->source, list->source);
    else if (position->attempt == 0)
        write_job_file(work, "run.json", work->self.recipe.project_settings);
    free(work->self.requirements);
    work->self.requirements = recipe_name_list(list);
    int rc = env_store_read(envs, list, packages->is_strict, &wanted, &err);
    work->lacks_source = wanted.lacks_source;
    if (rc) {
        if (is_trial(work))
            return end_trial(work, err.text);
        note_missing_source(work);
        work->self.is_over_limit = strcmp(err_name(&err), "requirement-limit") == 0;
        return stage_fail_modules(work, BLAME_PROJECT, err.text);
    }
    note_lines(work, MESSAGE_NONE, buf_str(&wanted.notes));
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, buf_str(&wanted.changes));
    owned_buf others = BUF_INIT;
    if (wanted.requirements.len > 0)
        put_other_pythons(work, &others);
    struct env_request request = {.requirements = buf_str(&wanted.requirements),
                                  .other_pythons = buf_str(&others),
                                  .constraints = buf_str(&wanted.constraints),
                                  .overrides = list->overrides,
                                  .is_resolved = list->is_resolved,
                                  .mirror = list->mirror,
                                  .python = get_python(work),
                                  .name = work->project,
                                  .versions = packages->versions,
                                  .is_strict = packages->is_strict || is_trial(work),
                                  .as_of = packages->as_of,
                                  .leave_out = packages->leave_out};
    operation_acquire(&work->operation, envs, &request);
    if (env_must_wait(work->operation.ticket))
        stage_expect_build(work);
    return STAGE_PENDING;
}

/* After the second attempt: returns the environment that lacks fewer packages, and releases the
 * other. Returns NULL if both attempts failed; the next list then gets the default Python. */
static const struct env *choose_env(struct prepare_work *work, const struct env *second)
{
    const struct env *preferred = work->held_env;
    const char *other = steal_ptr(&work->other_python);
    assert(other && work->order.attempt == 1);
    if (preferred &&
        (!second || count_lines(second->left_out) >= count_lines(preferred->left_out))) {
        if (second)
            env_release(work->host->config.envs, second);
        return steal_ptr(&work->held_env);
    }
    if (second)
        stage_note_other_python(work, other);
    stage_release_env(work);
    work->python = other;
    return second;
}

/* A mirrored run copies the caller's environment. Reads the report on how the copy compares with
 * it. */
static enum stage_result read_mirror_comparison(struct prepare_work *work)
{
    owned_mem char *path = mem_printf("%s/" ENV_COMPARED, work->self.env->dir);
    struct err err = ERR_INIT;
    if (file_read(path, DOC_VERSIONS_MAX, &work->self.compared, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    return STAGE_DONE;
}

static enum stage_result use_env(struct prepare_work *work, const struct env *env)
{
    const char *unmet = work->self.recipe.python.unmet;
    assert(!work->self.env && !work->held_env);
    work->self.env = env;
    if (!env->hit && stage_count_builds(work))
        stage_warm(work, env); /* during the build */
    stage_name_python(work, env->python_version);
    if (unmet)
        stage_note_as(work, MESSAGE_OTHER_PYTHON,
                      mem_printf("the project asks for Python %s, which %s; %s is used", unmet,
                                 work->self.python[0] ? "no node has" : "this node does not have",
                                 env->python_version));
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, env->left_out);
    write_job_file(work, "left-out", env->left_out);
    write_job_file(work, "omitted", env->missing);
    return work->req->options.is_mirror ? read_mirror_comparison(work) : STAGE_DONE;
}

/* Restarts the preparation. The project's tools were queried for the preferred Python, and may give
 * other results for the default. */
static enum stage_result restart_with_default_python(struct prepare_work *work,
                                                     const struct env *env)
{
    if (env)
        env_release(work->host->config.envs, env);
    work->choices.unfit_python = work->answers.python;
    return STAGE_REVISED;
}

/* `answer` is the message of ENV_OTHER_PYTHON. */
static enum stage_result restart_with_fitting_python(struct prepare_work *work, const char *answer)
{
    struct choices *choices = &work->choices;
    int len = (int)strcspn(answer, " ");
    snprintf(choices->fitting_python, sizeof choices->fitting_python, "%.*s", len, answer);
    snprintf(choices->fitting_note, sizeof choices->fitting_note,
             "Python 3.%u is used, because%.500s; --python chooses another",
             doc_python_minor(choices->fitting_python), answer + len);
    return STAGE_REVISED;
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct env *env = end->env;
    const struct env_failure *failure = end->env_failure;
    if (!env && strcmp(failure->reason, ENV_OTHER_PYTHON) == 0)
        return restart_with_fitting_python(work, failure->message);
    bool lacks_packages = env ? *env->left_out != '\0' : failure->blame == BLAME_PROJECT;
    if (env ? env->has_failed_build : strcmp(failure->reason, ENV_FAILED_BUILD) == 0)
        stage_note_failed_build(work, get_python(work));
    if (!env && lacks_packages && is_trial(work))
        return end_trial(work, failure->message);
    if (work->order.attempt > 0) {
        env = choose_env(work, env);
        if (answers_are_stale(&work->answers, doc_python_minor(work->python)))
            return restart_with_default_python(work, env);
    } else if (lacks_packages && work->other_python) {
        work->held_env = env;
        return STAGE_AGAIN;
    }
    if (env)
        return use_env(work, env);
    if (work->choices.aged.state == PACKAGE_DATE_TRYING &&
        strcmp(failure->reason, ENV_NO_DATES) == 0)
        return stage_fail(work, BLAME_PROJECT, "%s",
                          failure->message); /* This only ends the retry with older packages. */
    if (failure->compared && failure->blame == BLAME_PROJECT)
        buf_puts(&work->self.compared, failure->compared);
    if (failure->blame == BLAME_PROJECT)
        note_missing_source(work);
    enum stage_result result = stage_fail_modules(work, failure->blame, failure->message);
    work->failure.log = str_dup_or_null(failure->log);
    return result == STAGE_FAILED ? STAGE_REJECTED : result;
}

const struct stage stage_packages = {.count = count_lists, .start = start, .finish = finish};
