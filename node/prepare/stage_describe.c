/* stage_describe: runs describe.py in a sandbox, which reads the project's files and reports the
 * Python, packages and settings that they ask for. No code of the project runs.
 *
 * Most of this file turns the request into arguments for that script; fields named `given` are the
 * instructor's. The description is cached in the project's cache folder (`unit`), under a hash of
 * the script, its arguments, and the answers of tools that an earlier run of it has asked for. */
#include "node/prepare/stage.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/cache/cache_manifest.h"
#include "runner/intake/given/ini_files.h"
#include "runner/services/services.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

static_assert(3 * DOC_WORDS_MAX + DOC_PATHS_MAX + DOC_WITH_MAX < JOB_ARGS_MAX,
              "a job takes all Pythons, extras, groups and paths of a request");

static void put_pythons(const struct prepare_work *work, struct buf *out)
{
    const struct doc_words *mesh = &work->req->pythons;
    size_t count = 0;
    const struct python *local = env_store_pythons(work->host->config.envs, &count);
    if (work->req->options.python || mesh->count == 0) {
        for (size_t i = 0; i < count; i++)
            buf_printf(out, "%s\n", local[i].version);
        return;
    }
    for (size_t i = 0; i < mesh->count; i++)
        buf_printf(out, "%s\n", mesh->items[i]);
    for (size_t i = 0; i < count; i++)
        buf_printf(out, "--here=%s\n", local[i].version);
    if (work->has_given_tests)
        buf_printf(out, "--class-python=%s\n",
                   work->req->given_python ? work->req->given_python : "");
}

/* The default is not named, so that most reruns find the description of their first run. */
static void put_fixed_python(const struct prepare_work *work, struct buf *out)
{
    const struct setup *setup = stage_get_setup(work);
    if (setup->is_python_fixed &&
        stage_find_python(work, setup->python) != stage_find_default_python(work))
        buf_printf(out, "--fixed-python=%s\n", setup->python);
}

static void put_services(const struct prepare_work *work, struct buf *out)
{
    uint32_t requested = work->req->options.services | work->req->given_services;
    size_t count;
    const struct service *all = service_all(&count);
    for (size_t i = 0; i < count; i++)
        if (requested >> i & 1)
            buf_printf(out, "--service=%s\n", all[i].name);
}

/* Passes the date after which releases of packages are ignored. If the date comes from an automatic
 * retry, the first node chooses among its own Pythons, and the other nodes must use the version in
 * its plan. */
static void put_date(const struct prepare_work *work, struct buf *out)
{
    const struct setup *setup = stage_get_setup(work);
    struct setting_sources sources;
    recipe_gather(&sources, work->req, work->has_given_tests);
    const char *named = setting_resolve(&sources, SETTING_AS_OF).text;
    const char *date = named ? named : setup->date;
    if (date)
        buf_printf(out, "--as-of=%s\n", date);
    if (!date || named)
        return;
    if (setup->is_date_for_python)
        buf_puts(out, "--date-for-python\n");
    size_t count = 0;
    const struct python *local = env_store_pythons(work->host->config.envs, &count);
    if (setup->is_python_fixed)
        buf_printf(out, "--dated-python=%s\n", setup->python);
    for (size_t i = 0; i < count && !setup->is_python_fixed; i++)
        buf_printf(out, "--dated-python=%s\n", local[i].version);
}

static void put_repeated_flag(const char *flag, struct doc_words values, struct buf *out)
{
    for (size_t i = 0; i < values.count; i++)
        buf_printf(out, "--%s=%s\n", flag, values.items[i]);
}

static void put_tox(const struct prepare_work *work, struct buf *out)
{
    const struct doc_options *options = &work->req->options;
    const char *name = stage_get_setup(work)->is_without_tox ? "none" : options->tox;
    if (name)
        buf_printf(out, "--tox=%s\n", name);
    if (options->has_own_command)
        buf_puts(out, "--own-command\n");
    for (size_t i = 0; i < options->path_count; i++)
        if (!strchr(options->paths[i], '\n'))
            buf_printf(out, "--path=%s\n", options->paths[i]);
}

static bool has_arguments(const struct prepare_work *work)
{
    static const char name[] = "PYTEST_ADDOPTS=";
    const struct doc_options *options = &work->req->options;
    bool found =
        work->secrets.len > 0 && memmem(work->secrets.bytes, work->secrets.len, name, strlen(name));
    for (size_t i = 0; i < options->variables.count; i++)
        found |= strncmp(options->variables.items[i], name, strlen(name)) == 0;
    return found || options->pytest_arg_count > 0;
}

/* A test job's variables count only if its servers start, and the request's come first. */
static void put_facts_for_job(const struct prepare_work *work, struct buf *out)
{
    const struct doc_words *variables = &work->req->options.variables;
    size_t count;
    const struct service *all = service_all(&count);
    for (size_t i = 0; i < count; i++)
        if (!(work->plan.services >> i & 1))
            buf_printf(out, "--absent-service=%s\n", all[i].name);
    if (!work->req->options.setup && !work->req->given_setup)
        buf_puts(out, "--lacks-setup\n");
    buf_puts(out, "--variables=");
    for (size_t i = 0; i < variables->count; i++)
        buf_printf(out, "%.*s ", (int)strcspn(variables->items[i], "="), variables->items[i]);
    for (size_t at = 0; at < work->secrets.len; at += strlen(work->secrets.bytes + at) + 1)
        buf_printf(out, "%.*s ", (int)strcspn(work->secrets.bytes + at, "="),
                   work->secrets.bytes + at);
    buf_putc(out, '\n');
}

/* Appends the arguments of describe.py, one on each line: the available interpreters, then the
 * request's options. */
static void put_arguments(const struct prepare_work *work, struct buf *out)
{
    const struct doc_options *options = &work->req->options;
    put_pythons(work, out);
    put_fixed_python(work, out);
    put_date(work, out);
    put_services(work, out);
    if (options->python)
        buf_printf(out, "--python=%s\n", options->python);
    if (options->prefer_python)
        buf_printf(out, "--prefer-python=%s\n", options->prefer_python);
    put_repeated_flag("extra", options->extras, out);
    put_repeated_flag("group", options->groups, out);
    put_repeated_flag("with", options->with, out);
    if (work->is_as_author && has_arguments(work))
        buf_puts(out, "--has-arguments\n");
    if (work->is_as_author)
        put_facts_for_job(work, out);
    if (options->coverage != DOC_COVERAGE_AS_SET)
        buf_puts(out, "--coverage\n");
    if (work->has_given_tests)
        buf_puts(out, "--given\n");
    if (work->folder)
        buf_printf(out, "--folder=%s\n", work->folder);
    if (options->is_mirror)
        buf_puts(out, "--mirror\n");
    if (options->is_mirror && options->directory && !strchr(options->directory, '\n'))
        buf_printf(out, "--directory=%s\n", options->directory);
    if (work->is_as_author)
        buf_puts(out, work->req->kind == DOC_GIT ? "--as-author\n--url\n" : "--as-author\n");
    if (work->is_as_author && work->tags && !strchr(work->tags, '\n'))
        buf_printf(out, "--tags=%s\n", work->tags);
    if (!work->has_given_tests)
        put_tox(work, out);
}

/* Another version of describe.py, or other arguments, may give another description. */
static char *key(struct prepare_work *work)
{
    owned_buf arguments = BUF_INIT;
    put_arguments(work, &arguments);
    buf_puts(&arguments, buf_str(&work->answers.lines));
    work->description_key =
        hash_u64(describe_zip, describe_zip_len) * 31 + hash_u64(arguments.data, arguments.len);
    return mem_printf("%s/describe-%016" PRIx64 ".json", work->unit, work->description_key);
}

static bool decode_description(struct prepare_work *work, const struct buf *json)
{
    struct err err = ERR_INIT;
    describe_fini(&work->self.describe);
    if (describe_decode(&work->self.describe, buf_str(json), json->len, &err) == 0)
        return true;
    log_warn("describe_bad", "project=%s %s", work->project, err.text);
    return false;
}

static bool load(struct prepare_work *work)
{
    owned_buf json = BUF_INIT;
    return file_read(work->output.path, (size_t)DESCRIBE_MAX_BYTES, &json, NULL) == 0 &&
           decode_description(work, &json);
}

/* Writes the tools' answers into a folder that is mounted over the project. Returns its path,
 * owned; or NULL. Errors: ERR_IO. */
static char *write_answers(const struct prepare_work *work, struct err *err)
{
    const struct buf *lines = &work->answers.lines;
    owned_mem char *layer = mem_printf("%s/" CACHE_RUN_PREFIX "%016" PRIx64 "-answers", work->unit,
                                       work->description_key);
    owned_mem char *path = mem_printf("%s/" ANSWERS_NAME, layer);
    if (file_make_dirs(layer, 0755, err) ||
        cache_write_file(path, lines->data, lines->len, 0644, err))
        return NULL;
    return steal_ptr(&layer);
}

static enum stage_result start(struct prepare_work *work)
{
    struct job_spec spec = stage_job(work, JOB_DESCRIBE, NULL);
    if (file_exists(work->settings)) {
        assert(spec.layer_count < JOB_LAYERS_MAX && spec.arg_count == 0);
        spec.layers[spec.layer_count++] = work->settings;
        spec.args[spec.arg_count++] = INI_FILES_FLAG;
    }
    owned_mem char *answers = NULL;
    if (work->answers.count > 0) {
        struct err err = ERR_INIT;
        answers = write_answers(work, &err);
        if (!answers)
            return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
        spec.layers[spec.layer_count++] = answers;
        spec.args[spec.arg_count++] = ANSWERS_FLAG;
    }
    owned_buf arguments = BUF_INIT;
    put_arguments(work, &arguments);
    for (char *rest = arguments.data; rest && *rest != '\0' && spec.arg_count < JOB_ARGS_MAX;)
        spec.args[spec.arg_count++] = strsep(&rest, "\n");
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *result = end->job;
    struct err err = ERR_INIT;
    if (result->verdict.outcome != OUTCOME_PASSED)
        return stage_fail(work, result->verdict.blame, "%s", result->verdict.message);
    if (stage_keep_file(work, &result->blob, &err))
        log_warn("describe_not_kept", "%s", err.text);
    if (!decode_description(work, &result->blob))
        return stage_fail(work, BLAME_CLUSTER, "the description of the project cannot be read");
    return STAGE_DONE;
}

const struct stage stage_describe = {
    .count = stage_once_for_tests, .key = key, .load = load, .start = start, .finish = finish};
