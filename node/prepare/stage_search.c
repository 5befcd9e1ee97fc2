/* prepare_search: the programs of a search. Those in a compiled language are built once for each
 * source, compiler and its words, and kept beside the trees:
 *
 *   DIR/<program>/built/.built/<name>           the program, or …
 *   DIR/<program>/built/.built/<name>.errors    … what its compiler said
 *
 * That a source does not compile is no failure here: the first batch tells it, as it tells all that
 * is wrong with the programs. */
#include "node/prepare/prepare_work.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/languages/languages.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SOURCE_MAX    (1u << 20)
#define BUILD_CPU_MS  30000
#define BUILD_WALL_MS 120000
#define BATCH_SHARE   5 /* of a module's time limit: four runs of a seed, and a smaller example */

struct source {
    const struct language *language;
    char *file; /* "tested.cpp"; owned */
};

/* Of one of the programs; no language: there is none, as of a checker that was not sent. */
static struct source find_source(const struct prepare_work *work, const char *program)
{
    size_t count;
    const struct language *all = language_all(&count);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *file = mem_printf("%s.%s", program, all[i].ending);
        owned_mem char *path = mem_printf("%s/%s", work->src, file);
        if (file_exists(path))
            return (struct source){.language = &all[i], .file = steal_ptr(&file)};
    }
    return (struct source){0};
}

/* ---- compiling ------------------------------------------------------------------------------- */

/* Another version of the compiler is another file. Errors: ERR_UNAVAILABLE. */
static int add_compiler(struct hash_state *state, const struct language *language, struct err *err)
{
    owned_mem char *path = language_compiler(language);
    struct stat st;
    if (stat(path, &st))
        return err_set(err, ERR_UNAVAILABLE, "this node has no compiler for %s: %s: %m",
                       language->name, path);
    const int64_t facts[] = {(int64_t)st.st_ino, st.st_size, st.st_mtim.tv_sec};
    hash_update(state, facts, sizeof facts);
    for (const char *const *word = language->compiler; *word; word++)
        hash_update(state, *word, strlen(*word) + 1);
    return 0;
}

static char *unit_of(const struct prepare_work *work, const struct source *source, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", work->src, source->file);
    owned_buf text = BUF_INIT;
    struct hash_state state;
    struct hash unit;
    char hex[HASH_HEX];
    hash_init(&state);
    if (file_read(path, SOURCE_MAX, &text, err) || add_compiler(&state, source->language, err))
        return NULL;
    hash_update(&state, source->file, strlen(source->file) + 1);
    hash_update(&state, text.data, text.len);
    hash_final(&state, &unit);
    return mem_printf("%s/%s", work->host->dir, hash_hex(&unit, hex));
}

static void go_on(struct prepare_work *work) { prepare_later(work, prepare_search); }

/* A compiler that was stopped has said nothing: its limit is told instead. */
static int keep_words(const struct prepare_layer *layer, const char *program, const char *words,
                      struct err *err)
{
    owned_mem char *folder = mem_printf("%s/.built", layer->fresh);
    owned_mem char *path = mem_printf("%s/%s.errors", folder, program);
    if (file_make_dirs(folder, 0755, err))
        return err->code;
    return file_replace(path, words, strlen(words), 0644, err);
}

static void on_built(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    struct prepare_layer *layer = &work->programs[work->built];
    const struct verdict_result *verdict = &result->verdict;
    struct err err = ERR_INIT;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_layer_drop(work, layer);
        prepare_cancelled(work);
        return;
    }
    if (verdict->blame == BLAME_CLUSTER || result->limit == JOB_LIMIT_WALL) /* a busy machine's */
        err_set(&err, ERR_UNAVAILABLE, "compiling: %s", verdict->message);
    else if (verdict->outcome != OUTCOME_PASSED) {
        owned_mem char *words = mem_printf("the compiler was stopped: %s", verdict->message);
        (void)keep_words(layer, search_programs[work->built], words, &err);
    }
    if (err.code == ERR_NONE && prepare_layer_keep(work, layer, &err) == 0) {
        work->built++;
        go_on(work);
        return;
    }
    prepare_layer_drop(work, layer);
    prepare_fail(work, BLAME_CLUSTER, err.text);
}

static int start_compiler(struct prepare_work *work, const struct source *source, struct err *err)
{
    static const struct job_callbacks callbacks = {.done = on_built};
    struct prepare_layer *layer = &work->programs[work->built];
    struct job_spec spec = {.kind = JOB_BUILD,
                            .environment = work->host->bare,
                            .layers = {work->src},
                            .layer_count = 1,
                            .project = work->project,
                            .args = {search_programs[work->built]},
                            .arg_count = 1,
                            .limits = work->host->config.limits,
                            .slot = work->slot};
    spec.limits.cpu_ms = BUILD_CPU_MS;
    spec.limits.wall_ms = BUILD_WALL_MS;
    for (const char *const *word = source->language->compiler; *word; word++)
        spec.args[spec.arg_count++] = *word;
    spec.args[spec.arg_count++] = source->file;
    for (const char *const *word = source->language->libraries; word && *word; word++)
        spec.args[spec.arg_count++] = *word;
    if (prepare_layer_open(layer, err))
        return err->code;
    spec.output_dir = layer->fresh;
    work->job = engine_start(work->host->config.engine, &spec, &callbacks, work, err);
    return work->job ? 0 : err->code;
}

/* Says whether it is there, or needs none; else it is under way, or has failed. */
static bool has_program(struct prepare_work *work)
{
    struct source source = find_source(work, search_programs[work->built]);
    owned_mem char *file = source.file;
    if (!source.language || !source.language->compiler)
        return true;
    struct err err = ERR_INIT;
    owned_mem char *unit = unit_of(work, &source, &err);
    if (unit) {
        prepare_layer_name(&work->programs[work->built], mem_printf("%s/built", unit));
        if (prepare_layer_is_there(&work->programs[work->built])) {
            (void)utimensat(AT_FDCWD, unit, NULL, 0); /* of several the least used goes first */
            return true;
        }
        if (file_make_dirs(unit, 0755, &err) == 0 && start_compiler(work, &source, &err) == 0)
            return false;
        prepare_layer_drop(work, &work->programs[work->built]);
    }
    prepare_fail(work, BLAME_CLUSTER, err.text);
    return false;
}

/* ---- the plan -------------------------------------------------------------------------------- */

/* As many seeds as surely end within the time limit of a module. */
static uint32_t batch_size(const struct prepare_work *work)
{
    uint64_t time_ms = work->search.time_limit_ms ? work->search.time_limit_ms : 1;
    uint64_t count = work->host->module_ms / BATCH_SHARE / time_ms;
    return count < 1 ? 1 : count > DOC_BATCH_MAX ? DOC_BATCH_MAX : (uint32_t)count;
}

static void plan(struct prepare_work *work)
{
    uint32_t size = batch_size(work);
    uint32_t rounds = work->search.rounds;
    size_t count = (rounds + size - 1) / size;
    owned_mem char(*names)[DOC_BATCH_PATH] = mem_new_array(count, sizeof *names);
    owned_mem char **paths = mem_new_array(count, sizeof *paths);
    for (size_t i = 0; i < count; i++) {
        uint32_t first = (uint32_t)i * size + 1;
        uint32_t last = rounds - first < size ? rounds : first + size - 1;
        doc_batch_name(first, last, names[i]);
        paths[i] = names[i];
    }
    prepare_set_modules(&work->self, paths, NULL, count);
    prepare_finish(work);
}

void prepare_search(struct prepare_work *work)
{
    work->was_retried = true; /* what fails from here on is for another node to try */
    for (; work->built < SEARCH_PROGRAMS; work->built++)
        if (!has_program(work))
            return;
    plan(work);
}

void prepare_fill_search(struct prepare_work *work, struct job_spec *spec)
{
    spec->environment = work->host->bare;
    spec->project = work->project;
    spec->layer_count = 0;
    spec->layers[spec->layer_count++] = work->src;
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++)
        if (prepare_layer_is_there(&work->programs[i]))
            spec->layers[spec->layer_count++] = work->programs[i].path;
}
