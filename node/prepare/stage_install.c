/* prepare_editable: installs the project itself, where `install = editable` in testmesh.ini asks
 * for it, or where its tests need what only its build makes. The build runs in a job, in an
 * environment of what it asks for; what it leaves is a layer beside the tree, for jobs of this tree
 * alone:
 *
 *   DIR/<unit>/installed-<environment>-<folder's name>/
 *
 * The environment of the tests, which others share, never sees any of it. Without the layer the
 * tests are run as they are. */
#include "node/prepare/prepare_work.h"

#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

#define REPORT_MAX 65536
#define ROUNDS_MAX 2 /* a build backend may ask for more once it sees the project */

static void release_build_env(struct prepare_work *work)
{
    if (work->build_env)
        env_release(work->host->config.envs, steal_ptr(&work->build_env));
}

/* Whoever asked for all or nothing, or for what the cluster failed to do, has nothing. */
static bool is_fatal(const struct prepare_work *work, enum blame blame)
{
    return work->req->options.has_strict_verdicts ||
           (work->self.describe.editable && (work->is_strict || blame == BLAME_CLUSTER));
}

static void fail(struct prepare_work *work, enum blame blame, const char *words)
{
    const char *makes = work->self.describe.build_makes;
    prepare_layer_drop(work, &work->installed);
    if (is_fatal(work, blame)) {
        owned_mem char *text = mem_printf("installing the project: %s", words);
        if (work->self.module_count == 0)
            prepare_use_candidates(&work->self);
        prepare_fail(work, blame, text);
        return;
    }
    prepare_note(
        &work->self,
        mem_printf("the project could not be built, and its tests are run without %s: %.600s",
                   makes ? makes : "that", words));
    release_build_env(work);
    prepare_layer_name(&work->installed, NULL);
    if (work->build_ready == prepare_finish)
        prepare_finish(work);
    else
        prepare_compile(work);
}

static void on_build_env(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct prepare_work *work = arg;
    work->ticket = NULL;
    work->build_env = env;
    if (env) {
        work->build_ready(work);
        return;
    }
    buf_puts(&work->self.setup_log, failure->log ? failure->log : "");
    fail(work, failure->blame, failure->message);
}

static void ask_for_build_env(struct prepare_work *work, const char *more,
                              void (*ready)(struct prepare_work *work))
{
    const struct describe *describe = &work->self.describe;
    owned_buf lines = BUF_INIT;
    owned_buf notes = BUF_INIT;
    struct err err = ERR_INIT;
    work->build_ready = ready;
    if (env_store_read(work->host->config.envs, &describe->build, true, &lines, &notes, &err)) {
        fail(work, BLAME_PROJECT, err.text);
        return;
    }
    buf_puts(&lines, more);
    work->ticket = env_acquire(work->host->config.envs,
                               &(struct env_request){.requirements = buf_str(&lines),
                                                     .python = describe->python,
                                                     .name = work->project,
                                                     .is_strict = true},
                               on_build_env, work);
}

bool prepare_editable_begin(struct prepare_work *work)
{
    const struct env *env = work->self.env;
    if (!work->self.describe.editable && !work->self.describe.build_makes)
        return false;
    if (strcmp(env->root, ENV_ROOT) != 0) {
        if (work->self.describe.editable)
            prepare_note(&work->self, mem_strdup("install = editable needs a sandbox; the project "
                                                 "is on the path, but not installed"));
        return false;
    }
    prepare_layer_name_here(work, &work->installed, "installed");
    if (prepare_layer_is_there(&work->installed))
        return false;
    ask_for_build_env(work, "", prepare_finish);
    return true;
}

static void install(struct prepare_work *work);

static void take_requires(struct prepare_work *work, const char *requires)
{
    if (++work->rounds == ROUNDS_MAX) {
        fail(work, BLAME_PROJECT, "its build keeps asking for more packages");
        return;
    }
    release_build_env(work);
    prepare_layer_drop(work, &work->installed);
    ask_for_build_env(work, requires, install);
}

static void take_report(struct prepare_work *work, const struct buf *blob)
{
    struct err err = ERR_INIT;
    owned_json *report =
        blob->len <= REPORT_MAX ? json_in_parse(buf_str(blob), blob->len, &err) : NULL;
    const char *requires = json_in_str(report, "requires", NULL);
    if (requires) {
        take_requires(work, requires);
        return;
    }
    release_build_env(work);
    if (json_in_int(report, "installed", 0) <= 0)
        fail(work, BLAME_PROJECT, json_in_str(report, "error", "its build returned nothing"));
    else if (prepare_layer_keep(work, &work->installed, &err))
        fail(work, BLAME_CLUSTER, err.text);
    else
        prepare_compile(work);
}

static void on_installed(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    const struct verdict_result *verdict = &result->verdict;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_layer_drop(work, &work->installed);
        prepare_cancelled(work);
        return;
    }
    buf_append(&work->self.setup_log, buf_str(&result->output.kept), result->output.kept.len);
    if (verdict->outcome == OUTCOME_PASSED)
        take_report(work, &result->blob);
    else if (verdict->blame == BLAME_CLUSTER)
        fail(work, BLAME_CLUSTER, verdict->message);
    else
        fail(work, BLAME_PROJECT, verdict->message);
}

static void install(struct prepare_work *work)
{
    static const struct job_callbacks callbacks = {.done = on_installed};
    const struct describe *describe = &work->self.describe;
    struct err err = ERR_INIT;
    struct job_spec spec = {.kind = JOB_INSTALL,
                            .layers = {work->src, work->run}, /* run.json names the folder to build */
                            .layer_count = work->run ? 2 : 1,
                            .args = {describe->build_backend},
                            .arg_count = 1,
                            .limits = work->host->config.limits,
                            .project = work->project,
                            .slot = work->slot};
    for (size_t i = 0; i < describe->build_path_count; i++)
        spec.args[spec.arg_count++] = describe->build_path[i];
    prepare_fill_environment(work, work->build_env, &spec);
    if (prepare_layer_open(&work->installed, &err) == 0) {
        spec.output_dir = work->installed.fresh;
        work->job = engine_start(work->host->config.engine, &spec, &callbacks, work, &err);
    }
    if (!work->job)
        fail(work, BLAME_CLUSTER, err.text);
}

void prepare_editable_install(struct prepare_work *work)
{
    work->build_ready = install;
    if (work->build_env && !prepare_layer_is_there(&work->installed)) {
        install(work);
        return;
    }
    release_build_env(work);
    prepare_compile(work);
}

void prepare_editable_free(struct prepare_work *work)
{
    release_build_env(work);
    prepare_layer_fini(&work->installed);
}
