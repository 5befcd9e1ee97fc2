/* prepare_modules: the second half, which works the processor: byte code, then pytest's own word on
 * what a module is. A small project that leaves all to pytest needs neither. */
#include "node/prepare/prepare_work.h"

#include "node/prepare/asked.h"
#include "node/doc/first.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MODULES_FILE_MAX (16u << 20)

/* Sources that each process compiles sooner than one of its own would do it for all. */
#define COMPILED_MIN_BYTES (24u << 10)

#define UNRUN_BYTES_MAX 2000 /* of the names in one note */

#define PYTEST_INTERRUPTED 2 /* its exit status after a collection error */

#define SUITE_SHARE 4 /* of the sources of a project are tests, about */

/* Says whether the request may change which files pytest collects, against a run without options.
 */
static bool has_say(const struct prepare_work *work)
{
    const struct doc_req *req = work->req;
    bool has_variables = work->secrets.len > 0 || req->given_variables.count > 0;
    for (size_t i = 0; i < req->options.variables.count; i++)
        has_variables = has_variables || (strncmp(req->options.variables.items[i], "CI=", 3) != 0 &&
                                          !first_is_variable(req->options.variables.items[i]));
    return has_variables || asked_is_command(&req->options);
}

static void hash_words(struct hash_state *state, const char *const *words, size_t count)
{
    hash_update(state, &count, sizeof count);
    for (size_t i = 0; i < count; i++)
        hash_update(state, words[i], strlen(words[i]) + 1);
}

/* By everything that the job is given. Returns owned; NULL with secrets, which leave no trace. */
static char *modules_path(const struct prepare_work *work)
{
    const struct doc_options *options = &work->req->options;
    const char *const texts[] = {work->self.env->key, work->run ? work->run : "",
                                 work->services ? work->services : "",
                                 options->directory ? options->directory : "",
                                 options->has_strict_verdicts ? "strict" : "",
                                 options->coverage == DOC_COVERAGE_DATA ? "data" : ""};
    struct hash_state state;
    struct hash key;
    char hex[HASH_HEX];
    if (work->secrets.len > 0)
        return NULL;
    hash_init(&state);
    hash_words(&state, texts, countof(texts));
    hash_words(&state, options->pytest_args,
               asked_is_command(options) ? options->pytest_arg_count : 0);
    const char *variables[DOC_WORDS_MAX];
    hash_words(&state, variables, asked_variables(options, variables));
    hash_words(&state, work->req->given_variables.items, work->req->given_variables.count);
    hash_final(&state, &key);
    return mem_printf("%s/collected-%.32s", work->unit, hash_hex(&key, hex));
}

static bool read_modules(struct prepare_work *work)
{
    owned_mem char *path = modules_path(work);
    owned_buf text = BUF_INIT;
    if (!path || file_read(path, MODULES_FILE_MAX, &text, NULL))
        return false;
    owned_json *kept = json_in_parse(buf_str(&text), text.len, NULL);
    const json_t *list = json_object_get(kept, "modules");
    if (!json_is_array(list))
        return false;
    work->self.is_undivided = json_in_bool(kept, "undivided", false);
    size_t count = json_array_size(list);
    owned_mem char **paths = mem_new_array(count, sizeof *paths);
    owned_mem uint64_t *sizes = mem_new_array(count, sizeof *sizes);
    for (size_t i = 0; i < count; i++) {
        const json_t *module = json_array_get(list, i);
        const char *name = json_in_str(module, "path", NULL);
        if (!name)
            return false;
        union {
            const char *in;
            char *out;
        } borrowed = {.in = name};
        paths[i] = borrowed.out;
        sizes[i] = (uint64_t)json_in_int(module, "bytes", 0);
    }
    prepare_set_modules(&work->self, paths, sizes, count);
    return true;
}

static void keep_modules(const struct prepare_work *work)
{
    owned_mem char *path = modules_path(work);
    owned_buf text = BUF_INIT;
    struct json_out out;
    struct err err = ERR_INIT;
    if (!path)
        return;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_bool(&out, "undivided", work->self.is_undivided);
    json_out_key(&out, "modules");
    json_out_open_array(&out);
    for (size_t i = 0; i < work->self.module_count; i++) {
        json_out_open_object(&out);
        json_out_key_str(&out, "path", work->self.modules[i].path);
        json_out_key_uint(&out, "bytes", work->self.modules[i].bytes);
        json_out_close_object(&out);
    }
    json_out_close_array(&out);
    json_out_close_object(&out);
    if (file_replace(path, text.data, text.len, 0644, &err))
        log_warn("modules_not_kept", "%s", err.text);
}

/* A module that stands for a whole suite imports the rest of it: by its own size, long ones would
 * begin last. */
static void weigh_lone_module(struct prepare_work *work)
{
    uint64_t likely = work->self.describe.python_bytes / SUITE_SHARE;
    if (work->self.module_count == 1 && work->self.modules[0].bytes < likely)
        work->self.modules[0].bytes = likely;
}

static int compare_paths(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

/* Names the files that have tests and are not among the modules. */
static void note_unrun(struct prepared *self)
{
    owned_mem const char **paths = mem_new_array(self->module_count + 1, sizeof *paths);
    owned_buf names = BUF_INIT;
    size_t more = 0;
    for (size_t i = 0; i < self->module_count; i++)
        paths[i] = self->modules[i].path;
    qsort(paths, self->module_count, sizeof *paths, compare_paths);
    for (size_t i = 0; i < self->describe.test_file_count; i++) {
        const char *path = self->describe.test_files[i];
        if (bsearch(&path, paths, self->module_count, sizeof *paths, compare_paths))
            continue;
        if (names.len < UNRUN_BYTES_MAX)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", path);
        else
            more++;
    }
    if (more > 0)
        buf_printf(&names, " and %zu more", more);
    if (names.len > 0)
        prepare_note(self,
                     mem_printf("files with tests that were not run, because pytest does not "
                                "collect them by their name, their folder or its settings: %s",
                                buf_str(&names)));
}

/* Whoever has no module learns what would have been one. */
static void finish_discovery(struct prepare_work *work)
{
    struct describe *describe = &work->self.describe;
    weigh_lone_module(work);
    if (work->self.module_count == 0 && describe->near)
        prepare_note(&work->self, steal_ptr(&describe->near));
    else if (!asked_is_command(&work->req->options))
        note_unrun(&work->self);
    prepare_finish(work);
}

static void set_fault(struct prepare_work *work, const char *text, int exit_code)
{
    free(work->fault);
    work->fault = mem_strdup(text);
    variables_mask_text(&work->secrets, work->fault);
    work->self.fault = (struct doc_fault){.text = work->fault, .exit_code = exit_code};
}

/* pytest has looked at every file and folder. */
static void take_modules(struct prepare_work *work, const struct job_result *result)
{
    owned_mem char **paths = mem_new_array(result->module_count, sizeof *paths);
    owned_mem uint64_t *sizes = mem_new_array(result->module_count, sizeof *sizes);
    owned_json *report = json_in_parse(buf_str(&result->blob), result->blob.len, NULL);
    const char *fault = json_in_str(report, "fault", NULL);
    for (size_t i = 0; i < result->module_count; i++) {
        paths[i] = result->modules[i].path;
        sizes[i] = result->modules[i].bytes;
    }
    prepare_set_modules(&work->self, paths, sizes, result->module_count);
    work->self.is_undivided = json_in_bool(report, "undivided", false);
    if (fault)
        set_fault(work, fault, json_in_bool(report, "goes_on", false) ? 1 : PYTEST_INTERRUPTED);
    else if (result->verdict.outcome == OUTCOME_PASSED)
        keep_modules(work);
}

/* pytest could not start or go on (a broken conftest, say). Each file that looks like a module
 * tells so in its own words; but only pytest knows which files a command line means. */
static void take_failure(struct prepare_work *work, struct job_result *result)
{
    struct describe *describe = &work->self.describe;
    const struct buf *cause = &result->records->internal;
    char *message = result->verdict.message;
    variables_mask_text(&work->secrets, message);
    log_info("discover_failed", "project=%s %s", work->project, message);
    if (!asked_is_command(&work->req->options))
        prepare_use_candidates(&work->self);
    if (work->self.module_count > 0)
        return;
    set_fault(work, cause->len > 0 ? buf_str(cause) : message,
              result->verdict.exit_code > 0 ? result->verdict.exit_code : 1);
    free(describe->near);
    describe->near = mem_printf("no tests found: %s", message);
}

static void on_discovered(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_cancelled(work);
        return;
    }
    if (result->verdict.blame == BLAME_CLUSTER && !work->was_asked_again) {
        work->was_asked_again = true; /* as a module that was lost */
        prepare_discover(work);
        return;
    }
    if (result->verdict.blame == BLAME_CLUSTER) {
        prepare_use_candidates(&work->self);
        prepare_fail(work, BLAME_CLUSTER, result->verdict.message);
        return;
    }
    if (result->records->is_counted && !result->verdict.tampered)
        take_modules(work, result);
    else
        take_failure(work, result);
    finish_discovery(work);
}

void prepare_start_job(struct prepare_work *work, struct job_spec *spec,
                       const struct job_callbacks *callbacks)
{
    struct err err = ERR_INIT;
    spec->limits = work->host->config.limits;
    spec->slot = work->slot;
    prepare_fill(&work->self, spec);
    work->job = engine_start(work->host->config.engine, spec, callbacks, work, &err);
    if (!work->job)
        prepare_fail(work, BLAME_CLUSTER, err.text);
}

void prepare_discover(struct prepare_work *work)
{
    static const struct job_callbacks callbacks = {.done = on_discovered};
    if (work->given_count > 0) {
        prepare_use_given(&work->self);
        prepare_finish(work);
    } else if (work->self.describe.is_simple && !has_say(work) &&
               !prepare_layer_is_there(&work->installed)) {
        prepare_use_candidates(&work->self);
        finish_discovery(work);
    } else if (read_modules(work)) {
        finish_discovery(work);
    } else {
        const char *variables[2 * DOC_WORDS_MAX];
        struct job_spec spec = {.kind = JOB_DISCOVER};
        asked_fill(work->req, &work->secrets, variables, &spec);
        prepare_start_job(work, &spec, &callbacks);
    }
}

/* Byte code only saves time: without it everything still runs. */
static void on_compiled(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    struct err err = ERR_INIT;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_layer_drop(work, &work->pyc);
        prepare_cancelled(work);
        return;
    }
    if (result->verdict.outcome != OUTCOME_PASSED || !codes_keep(work->pyc.path, work->pyc.fresh)) {
        log_warn("compile_failed", "project=%s %s", work->project, result->verdict.message);
        prepare_layer_drop(work, &work->pyc);
    } else if (prepare_layer_keep(work, &work->pyc, &err)) {
        log_warn("compile_not_kept", "%s", err.text);
    }
    prepare_static(work);
}

void prepare_compile(struct prepare_work *work)
{
    static const struct job_callbacks callbacks = {.done = on_compiled};
    struct err err = ERR_INIT;
    if (work->given_count == 0 && work->self.describe.python_bytes < COMPILED_MIN_BYTES) {
        prepare_static(work);
        return;
    }
    prepare_layer_name_here(work, &work->pyc, "pyc");
    codes_note(&work->host->codes, work->pyc.path);
    if (prepare_layer_is_there(&work->pyc)) {
        prepare_static(work);
    } else if (prepare_layer_open(&work->pyc, &err)) {
        log_warn("compile_not_kept", "%s", err.text);
        prepare_static(work);
    } else {
        codes_offer(&work->host->codes, work->pyc.path, work->pyc.fresh);
        prepare_start_job(work,
                          &(struct job_spec){.kind = JOB_COMPILE, .output_dir = work->pyc.fresh},
                          &callbacks);
    }
}

void prepare_modules(struct prepared *self, unsigned slot, prepare_done_fn *done, void *arg)
{
    struct prepare_work *work = self->work;
    work->slot = slot;
    work->built = 0;
    work->done = done;
    work->arg = arg;
    prepare_later(work, work->is_search ? prepare_search : prepare_services);
}

void prepare_fill_environment(struct prepare_work *work, const struct env *env,
                              struct job_spec *spec)
{
    for (size_t i = 0; i < env->bind_count; i++)
        work->env_binds[i] =
            (struct job_bind){.source = env->binds[i].source, .target = env->binds[i].target};
    spec->environment = (struct job_environment){.key = env->key,
                                                 .dir = env->dir,
                                                 .python = env->python,
                                                 .binds = work->env_binds,
                                                 .bind_count = env->bind_count};
}

void prepare_fill(const struct prepared *self, struct job_spec *spec)
{
    struct prepare_work *work = self->work;
    if (work->is_search) {
        prepare_fill_search(work, spec);
        return;
    }
    prepare_fill_environment(work, self->env, spec);
    const char *const layers[] = {
        /* Below the tree: what these hold replaces none of its files, an overlay's least of all. */
        prepare_layer_is_there(&work->installed) ? work->installed.path : NULL,
        prepare_layer_is_there(&work->collected) ? work->collected.path : NULL,
        work->run,
        work->src,
        prepare_layer_is_there(&work->pyc) ? work->pyc.path : NULL,
    };
    spec->layer_count = 0;
    for (size_t i = 0; i < countof(layers); i++)
        if (layers[i] && (spec->kind != JOB_COMPILE || layers[i] == work->src))
            spec->layers[spec->layer_count++] = layers[i];
    spec->project = work->project;
    spec->services = spec->kind == JOB_COMPILE || spec->kind == JOB_INSTALL ? NULL : work->services;
}
