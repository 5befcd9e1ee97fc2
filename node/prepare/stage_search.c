/* stage_search: prepares a stress test (search), which runs programs on generated inputs until they
 * disagree. One stage compiles the programs, and another divides the rounds into batches, which are
 * scheduled like test modules.
 *
 * A program is built once for each source, compiler and command line, and has a cache folder (unit)
 * of its own:
 *
 *   DIR/<program>/built/.built/<name>           the program, or
 *   DIR/<program>/built/.built/<name>.errors    the compiler's messages
 *
 * A source that does not compile is no failure here. The first batch reports it, like every other
 * fault of the programs. */
#include "node/prepare/stage.h"

#include "node/prepare/search_report.h"
#include "node/prepare/units.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/languages/languages.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SOURCE_MAX    (1u << 20)
#define BUILD_CPU_MS  30000
#define BUILD_WALL_MS 120000
/* The time limits to allow for each round: four runs, and the search for a smaller example. */
#define BATCH_SHARE 5

static_assert(1 + SEARCH_PROGRAMS <= JOB_LAYERS_MAX, "each program is a layer above the tree");

struct source {
    const struct language *language;
    char *file; /* "tested.cpp"; owned */
};

/* Finds the source of the current program. `language` is NULL if the program needs no compiler or
 * was not sent. */
static struct source find_source(const struct prepare_work *work)
{
    const char *program = search_programs[work->order.item];
    size_t count;
    const struct language *all = language_all(&count);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *file = mem_printf("%s.%s", program, all[i].ending);
        owned_mem char *path = mem_printf("%s/%s", work->src, file);
        if (!file_exists(path))
            continue;
        if (!all[i].compiler)
            break;
        return (struct source){.language = &all[i], .file = steal_ptr(&file)};
    }
    return (struct source){0};
}

/* ---- compiling ------------------------------------------------------------------------------- */

/* Hashes the compiler's command line and the identity of its file, which changes with its version.
 * Errors: ERR_UNAVAILABLE. */
static int hash_compiler(struct hash_state *state, const struct language *language, struct err *err)
{
    owned_mem char *path = language_compiler(language);
    struct stat st;
    if (stat(path, &st))
        return err_set(err, ERR_UNAVAILABLE, "this node has no compiler for %s: %s: %m",
                       language->name, path);
    const int64_t identity[] = {(int64_t)st.st_ino, st.st_size, st.st_mtim.tv_sec};
    hash_update(state, identity, sizeof identity);
    for (const char *const *argument = language->compiler; *argument; argument++)
        hash_update(state, *argument, strlen(*argument) + 1);
    return 0;
}

/* Returns the program's cache folder, owned, and protects it from eviction; NULL after an error. */
static char *hold_program_unit(struct prepare_work *work, const struct source *source,
                               struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", work->src, source->file);
    owned_buf text = BUF_INIT;
    struct hash_state state;
    struct hash unit;
    hash_init(&state);
    if (file_read(path, SOURCE_MAX, &text, err) || hash_compiler(&state, source->language, err))
        return NULL;
    hash_update(&state, source->file, strlen(source->file) + 1);
    hash_update(&state, text.data, text.len);
    hash_final(&state, &unit);
    return units_hold(work, unit);
}

static size_t count_programs(const struct prepare_work *work)
{
    return work->is_search ? SEARCH_PROGRAMS : 0;
}

/* Returns NULL after an error, which start() then reports. */
static char *key(struct prepare_work *work)
{
    struct source source = find_source(work);
    owned_mem char *unit = source.language ? hold_program_unit(work, &source, NULL) : NULL;
    free(source.file);
    return unit ? mem_printf("%s/built", unit) : NULL;
}

static bool load(struct prepare_work *work)
{
    owned_mem char *unit = mem_printf("%s/..", work->output.path);
    (void)utimensat(AT_FDCWD, unit, NULL, 0); /* the least recently used is evicted first */
    return true;
}

static enum stage_result start(struct prepare_work *work)
{
    struct source source = find_source(work);
    owned_mem char *file = source.file;
    struct err err = ERR_INIT;
    if (!source.language)
        return STAGE_DONE;
    owned_mem char *unit = hold_program_unit(work, &source, &err);
    if (unit && !work->output.path)
        return stage_fail(work, BLAME_CLUSTER, "%s or its compiler could not be read", file);
    if (!unit || file_make_dirs(unit, 0755, &err) || stage_open_output(work, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    struct job_spec spec = stage_job(work, JOB_BUILD, NULL);
    spec.limits.cpu_ms = BUILD_CPU_MS;
    spec.limits.wall_ms = BUILD_WALL_MS;
    spec.args[spec.arg_count++] = search_programs[work->order.item];
    owned_mem char *compiler = language_compiler(source.language); /* PATH may have another one */
    spec.args[spec.arg_count++] = compiler;
    for (const char *const *argument = source.language->compiler + 1; *argument; argument++)
        spec.args[spec.arg_count++] = *argument;
    spec.args[spec.arg_count++] = file;
    for (const char *const *argument = source.language->libraries; argument && *argument;
         argument++)
        spec.args[spec.arg_count++] = *argument;
    return stage_start_job(work, &spec);
}

/* A compiler that was stopped has left no messages. Writes the limit that it hit in their place. */
static int write_limit_error(const struct prepare_work *work, const char *limit, struct err *err)
{
    owned_mem char *folder = mem_printf("%s/.built", work->output.fresh);
    owned_mem char *path = mem_printf("%s/%s.errors", folder, search_programs[work->order.item]);
    owned_mem char *message = mem_printf("the compiler was stopped: %s", limit);
    if (file_make_dirs(folder, 0755, err))
        return err->code;
    return file_replace_unsynced(path, message, strlen(message), 0644, err);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct verdict_result *verdict = &end->job->verdict;
    struct err err = ERR_INIT;
    /* A wall-clock timeout is blamed on a busy machine, not on the source. */
    if (verdict->blame == BLAME_CLUSTER || end->job->limit == JOB_LIMIT_WALL)
        return stage_fail(work, BLAME_CLUSTER, "compiling: %s", verdict->message);
    if ((verdict->outcome != OUTCOME_PASSED && write_limit_error(work, verdict->message, &err)) ||
        stage_keep_output(work, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    return STAGE_DONE;
}

const struct stage stage_programs = {.count = count_programs,
                                     .key = key,
                                     .load = load,
                                     .start = start,
                                     .finish = finish,
                                     .layer = STAGE_ABOVE_TREE,
                                     .activity = "compiling the programs"};

/* ---- batches --------------------------------------------------------------------------------- */

/* Returns the number of rounds that surely end within the time limit of a module. */
static uint32_t choose_batch_size(const struct prepare_work *work)
{
    uint64_t time_ms = work->search.time_limit_ms ? work->search.time_limit_ms : 1;
    uint64_t count = work->host->module_ms / BATCH_SHARE / time_ms;
    return count < 1 ? 1 : count > DOC_BATCH_ROUNDS_MAX ? DOC_BATCH_ROUNDS_MAX : (uint32_t)count;
}

static size_t once_for_search(const struct prepare_work *work) { return work->is_search; }

static enum stage_result plan_batches(struct prepare_work *work)
{
    uint32_t size = choose_batch_size(work);
    uint32_t rounds = work->search.rounds;
    size_t count = (rounds + size - 1) / size;
    owned_mem char (*names)[DOC_BATCH_PATH] = mem_new_array(count, sizeof *names);
    owned_mem char **paths = mem_new_array(count, sizeof *paths);
    for (size_t i = 0; i < count; i++) {
        uint32_t first = (uint32_t)i * size + 1;
        uint32_t last = rounds - first < size ? rounds : first + size - 1;
        doc_batch_name(first, last, names[i]);
        paths[i] = names[i];
    }
    stage_set_modules(work, paths, NULL, count);
    return STAGE_DONE;
}

const struct stage stage_batches = {.count = once_for_search, .start = plan_batches};
