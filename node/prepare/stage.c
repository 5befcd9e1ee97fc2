/* Helpers for the stages of a preparation: reporting failures and notes, caching outputs, and
 * starting jobs.
 *
 * A stage writes into a folder with a random suffix (`output.fresh`), which is renamed to its cache
 * path when it is complete, so no reader sees half an output. Outputs lie in the project's cache
 * folder (`unit`). Jobs see them as layers below or above the project's files (the tree).
 * `work->self` is the result of the preparation, and `work->given` lists the instructor's test
 * modules. */
#include "node/prepare/stage.h"

#include "node/doc/arena.h"
#include "node/prepare/units.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/build_tools.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define REPORT_MAX 65536

size_t stage_once_for_tests(const struct prepare_work *work) { return !work->is_search; }

/* ---- results --------------------------------------------------------------------------------- */

enum stage_result stage_fail(struct prepare_work *work, enum blame blame, const char *fmt, ...)
{
    char *message;
    va_list args;
    va_start(args, fmt);
    if (vasprintf(&message, fmt, args) < 0)
        abort(); /* out of memory */
    va_end(args);
    free(work->failure.message);
    free(work->failure.log);
    work->failure = (struct prepare_failure){
        .message = message, .kind = blame == BLAME_CLUSTER ? SETUP_MESH_FAULT : SETUP_OTHER_STEP};
    return blame == BLAME_CLUSTER ? STAGE_BROKEN : STAGE_FAILED;
}

enum stage_result stage_fail_modules(struct prepare_work *work, enum blame blame,
                                     const char *message)
{
    enum stage_result result = stage_fail(work, blame, "%s", message);
    work->failure.lists_modules = true;
    return result;
}

const char *stage_keep_text(struct prepare_work *work, const char *text)
{
    return arena_text(work->arena, text, DOC_TEXT_MAX);
}

void stage_note(struct prepare_work *work, char *text_owned)
{
    stage_note_as(work, MESSAGE_NONE, text_owned);
}

void stage_note_as(struct prepare_work *work, enum message message, char *text_owned)
{
    struct describe *describe = &work->self.describe;
    for (size_t i = 0; i < describe->note_count; i++) {
        /* Two lists of packages may cause the same note. */
        if (strcmp(describe->notes[i], text_owned) == 0) {
            free(text_owned);
            return;
        }
    }
    describe->notes =
        mem_resize(describe->notes, describe->note_count + 1, sizeof *describe->notes);
    describe->note_messages = mem_resize(describe->note_messages, describe->note_count + 1,
                                         sizeof *describe->note_messages);
    describe->note_messages[describe->note_count] = message;
    describe->notes[describe->note_count++] = text_owned;
}

void stage_repair(struct prepare_work *work, enum repair_kind kind, char *text_owned)
{
    struct describe *describe = &work->self.describe;
    if (kind <= describe->repair) {
        free(text_owned);
        return;
    }
    free(describe->repair_text);
    describe->repair = kind;
    describe->repair_text = text_owned;
}

void stage_note_failed_build(struct prepare_work *work, const char *python)
{
    size_t count;
    const struct python *all = prepare_host_pythons(work->host, &count);
    owned_mem char *missing = build_tools_find_missing(python_find(all, count, python), 1);
    if (!missing)
        return;
    owned_mem char *message = mem_printf("a build failed, and the node lacks %s", missing);
    stage_note(work, mem_strdup(message));
    if (!work->self.lacks_tools)
        work->self.lacks_tools = steal_ptr(&message);
}

void stage_set_modules(struct prepare_work *work, char *const *paths, const uint64_t *sizes,
                       size_t count)
{
    struct prepared *self = &work->self;
    for (size_t i = 0; i < self->module_count; i++)
        free((char *)(uintptr_t)self->modules[i].path);
    free(self->modules);
    self->modules = count > 0 ? mem_new_array(count, sizeof *self->modules) : NULL;
    self->module_count = count;
    for (size_t i = 0; i < count; i++)
        self->modules[i] =
            (struct doc_module){.path = mem_strdup(paths[i]), .bytes = sizes ? sizes[i] : 0};
}

void stage_use_candidates(struct prepare_work *work)
{
    const struct describe *describe = &work->self.describe;
    char *const *paths = work->given_count > 0 ? work->given : describe->candidates;
    size_t count = work->given_count > 0 ? work->given_count : describe->candidate_count;
    owned_mem uint64_t *sizes = mem_new_array(count, sizeof *sizes);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *path =
            mem_printf("%s/%s/%s", work->src, work->folder ? work->folder : ".", paths[i]);
        struct stat st;
        sizes[i] = lstat(path, &st) ? 0 : (uint64_t)st.st_size;
    }
    stage_set_modules(work, paths, sizes, count);
}

const char *stage_find_python(const struct prepare_work *work, const char *version)
{
    size_t count = 0;
    const struct python *local = env_store_pythons(work->host->config.envs, &count);
    for (size_t i = 0; i < count; i++)
        if (strcmp(local[i].version, version) == 0)
            return local[i].version;
    for (size_t i = 0; i < count; i++)
        if (doc_python_minor(local[i].version) == doc_python_minor(version))
            return local[i].version;
    return NULL;
}

void stage_name_python(struct prepare_work *work, const char *version)
{
    if (work->req->pythons.count > 0)
        (void)snprintf(work->self.python, sizeof work->self.python, "3.%u",
                       doc_python_minor(version));
}

const char *stage_find_default_python(const struct prepare_work *work)
{
    size_t count = 0;
    if (work->req->pythons.count > 0)
        return stage_find_python(work, work->req->pythons.items[0]);
    return env_store_pythons(work->host->config.envs, &count)->version;
}

bool stage_choose_python(struct prepare_work *work)
{
    const struct recipe_python *described = &work->self.recipe.python;
    const struct setup *setup = stage_get_setup(work);
    struct setup_report *report = stage_report(work);
    if (!described->version)
        return true;
    const char *version = described->version, *local = stage_find_python(work, version);
    const char *other =
        described->is_wish && !setup->is_python_fixed ? stage_find_default_python(work) : NULL;
    unsigned minor = doc_python_minor(version);
    report->described_python = local;
    report->default_python = local && !doc_choice_is_equal(other, local) ? other : NULL;
    /* The description may know a better release of a fixed minor version. */
    if (setup->python && !(setup->is_python_fixed && doc_python_minor(setup->python) == minor))
        version = setup->python;
    else if (report->default_python && minor == setup->unfit_python)
        version = other;
    stage_name_python(work, version);
    work->python = stage_find_python(work, version);
    return work->python != NULL;
}

struct env_request stage_request_tools(const struct prepare_work *work, const char *requirements)
{
    return (struct env_request){.requirements = requirements,
                                .python = work->python,
                                .name = work->project,
                                .user = work->installs_as,
                                .needs_all = true};
}

enum stage_result stage_acquire_tools(struct prepare_work *work, const char *requirements)
{
    const struct env_request request = stage_request_tools(work, requirements);
    operation_acquire(&work->operation, work->host->config.envs, &request);
    return STAGE_PENDING;
}

/* All jobs of a project use the kind of server that its tests need, so that only one starts. */
static struct job_environment describe_environment(const struct prepare_work *work,
                                                   const struct env *env, struct job_bind *binds)
{
    const struct doc_options *options = &work->req->options;
    struct job_environment environment = stage_environment(env, binds);
    const struct recipe *recipe = &work->self.recipe;
    /* In mirror mode, the job itself imports the modules that the caller had loaded. */
    environment.is_lean =
        !work->has_given_tests && (!recipe->settings[SETTING_INDEPENDENT].number ||
                                   options->is_mirror || recipe_is_as_pytest(recipe, options));
    return environment;
}

void stage_warm(struct prepare_work *work, const struct env *env)
{
    struct job_bind binds[ENV_BINDS_MAX];
    const struct job_environment environment = describe_environment(work, env, binds);
    engine_warm_if_free(work->host->config.engine, &environment);
}

size_t stage_count_builds(const struct prepare_work *work)
{
    const struct recipe_build *build = &work->self.recipe.build;
    return build->packages && !(build->is_declared && work->plan.list && !work->plan.is_built);
}

static void on_early_env(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct prepare_work *work = arg;
    (void)failure;
    work->early = NULL;
    if (!env)
        return;
    stage_warm(work, env);
    env_release(work->host->config.envs, env);
}

void stage_expect_build(struct prepare_work *work)
{
    struct env_store *envs = work->host->config.envs;
    owned_list_texts wanted = {0};
    struct err ignored = ERR_INIT;
    if (work->early || !stage_count_builds(work) || !env_store_has_jails(envs) ||
        env_store_read(envs, work->self.recipe.build.packages, true, &wanted, &ignored))
        return;
    const struct env_request request = stage_request_tools(work, buf_str(&wanted.requirements));
    work->early = env_acquire(envs, &request, on_early_env, work);
}

void stage_release_env(struct prepare_work *work)
{
    if (work->held_env)
        env_release(work->host->config.envs, steal_ptr(&work->held_env));
}

/* ---- cached folders -------------------------------------------------------------------------- */

const char *stage_tree(const struct prepare_work *work)
{
    return work->tree ? work->tree : work->src;
}

void stage_hash_strings(struct hash_state *state, const char *const *words, size_t count)
{
    hash_update(state, &count, sizeof count);
    for (size_t i = 0; i < count; i++)
        hash_update(state, words[i], strlen(words[i]) + 1);
}

static char *make_layer_key(const struct prepare_work *work, const char *unit, const char *tree,
                            const char *kind)
{
    assert(work->self.env);
    owned_mem char *names = mem_printf("%s%s", work->project, tree);
    struct hash hash = hash_of(names, strlen(names));
    char name[HASH_HEX];
    return mem_printf("%s/%s-%.32s-%.16s", unit, kind, work->self.env->key, hash_hex(&hash, name));
}

char *stage_layer_key(const struct prepare_work *work, const char *kind)
{
    return make_layer_key(work, work->unit, work->tree ? work->tree : "", kind);
}

char *stage_base_layer_key(const struct prepare_work *work, const char *kind)
{
    assert(work->base.unit);
    return make_layer_key(work, work->base.unit, "", kind);
}

void stage_name_output(struct prepare_work *work)
{
    assert(work->output.path && !work->output.fresh);
    uint64_t random;
    rand_system(&random, sizeof random);
    work->output.fresh = mem_printf("%s.%016" PRIx64, work->output.path, random);
}

int stage_open_output(struct prepare_work *work, struct err *err)
{
    stage_name_output(work);
    if (mkdir(work->output.fresh, 0755))
        return err_set(err, ERR_IO, "make %s: %m", work->output.fresh);
    return 0;
}

int stage_keep_output(struct prepare_work *work, struct err *err)
{
    struct prepare_output *output = &work->output;
    assert(output->fresh && !output->is_kept);
    if (file_rename_new(output->fresh, output->path) == 0) {
        mem_free_at(&output->fresh);
        units_record(work->host, output->path, output->origin);
    } else if (errno != EEXIST) {
        return err_set(err, ERR_IO, "keep %s: %m", output->path);
    }
    output->is_kept = true;
    return 0;
}

int stage_keep_file(const struct prepare_work *work, const struct buf *content, struct err *err)
{
    int rc = cache_write_file(work->output.path, buf_str(content), content->len, 0644, err);
    if (rc == 0)
        units_record(work->host, work->output.path, NULL);
    return rc;
}

/* ---- jobs ------------------------------------------------------------------------------------ */

struct job_environment stage_environment(const struct env *env, struct job_bind *binds)
{
    for (size_t i = 0; i < env->bind_count; i++)
        binds[i] =
            (struct job_bind){.source = env->binds[i].source, .target = env->binds[i].target};
    return (struct job_environment){.key = env->key,
                                    .dir = env->dir,
                                    .python = env->python,
                                    .binds = binds,
                                    .bind_count = env->bind_count};
}

static struct job_environment choose_environment(struct prepare_work *work, const struct env *env)
{
    return env ? describe_environment(work, env, work->env_binds) : work->host->bare;
}

struct job_spec stage_job(struct prepare_work *work, enum job_kind kind, const struct env *env)
{
    assert(order_slot(&work->order) != ORDER_SLOT_NONE);
    bool runs_project = kind == JOB_INSTALL || kind == JOB_COLLECT || kind == JOB_ASK ||
                        kind == JOB_SETUP || kind == JOB_DISCOVER;
    return (struct job_spec){.kind = kind,
                             .absent = work->absent.items,
                             .absent_count = runs_project ? work->absent.count : 0,
                             .environment = choose_environment(work, env),
                             .layers = {stage_tree(work)},
                             .layer_count = 1,
                             .output_dir = work->output.fresh,
                             .project = work->project,
                             .limits = work->host->config.limits,
                             .slot = work->slot};
}

static void push_layer(struct job_spec *spec, const char *path)
{
    assert(spec->layer_count < JOB_LAYERS_MAX);
    spec->layers[spec->layer_count++] = path;
}

static void push_existing_layers(struct job_spec *spec, const struct opt_list *layers)
{
    for (size_t i = 0; i < layers->count; i++)
        if (file_exists(layers->items[i]))
            push_layer(spec, layers->items[i]);
}

void prepare_fill(const struct prepared *self, struct job_spec *spec)
{
    struct prepare_work *work = self->work;
    assert(self->env || work->is_search);
    spec->environment = choose_environment(work, self->env);
    spec->project = work->project;
    spec->services = work->services;
    spec->layer_count = 0;
    push_existing_layers(spec, &work->below);
    if (work->run)
        push_layer(spec, work->run);
    push_layer(spec, stage_tree(work));
    push_existing_layers(spec, &work->above);
}

enum stage_result stage_start_job(struct prepare_work *work, const struct job_spec *spec)
{
    struct err err = ERR_INIT;
    if (operation_start_job(&work->operation, work->host->config.engine, spec, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    return STAGE_PENDING;
}

int stage_start_helper(struct prepare_work *work, const char *const *argv, struct err *err)
{
    const struct helper_spec spec = {
        .program = work->host->program, .argv = argv, .answer_max = REPORT_MAX};
    return operation_start_helper(&work->operation, work->host->config.base, &spec, err);
}

json_t *stage_read_report(const struct job_result *result)
{
    const struct buf *blob = &result->blob;
    return blob->len <= REPORT_MAX ? json_in_parse(buf_str(blob), blob->len, NULL) : NULL;
}
