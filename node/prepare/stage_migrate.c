/* stage_migrate: runs a project's `migrate` command once, and keeps its files and its database as a
 * layer (runner/harness/migration.py). A first job hashes the command's inputs, which `setup` may
 * have made. The layer outlasts other changes of the project, so it has a unit of its own:
 *
 *   DIR/<hash of owner, command and inputs>/data-<hash of packages, servers and variables>/
 *
 * The unit's name is the same on all nodes. A plan records it, which keeps it from the sweep. */
#include "node/prepare/command_job.h"
#include "node/prepare/units.h"

#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/env/packages.h"

#include <inttypes.h>
#include <libgen.h>
#include <sys/stat.h>

#define TITLE "the migrate command"

static size_t count(const struct prepare_work *work)
{
    return work->self.describe.migration != NULL;
}

/* Returns the number of variables in `items`. Those of `pytest --mesh` describe a caller's machine,
 * and would give each caller other data. */
static size_t choose_variables(const struct prepare_work *work, const char **items)
{
    const struct recipe_variables *all = &work->self.recipe.variables;
    bool is_plugin = false;
    size_t chosen = 0;
    for (size_t i = 0; i < all->count; i++)
        is_plugin |= str_starts_with(all->items[i], "TESTMESH_PLUGIN=");
    for (size_t i = 0; i < all->count; i++)
        if (!is_plugin || str_starts_with(all->items[i], "DJANGO_SETTINGS_MODULE="))
            items[chosen++] = all->items[i];
    return chosen;
}

static enum stage_result start_step(struct prepare_work *work, bool runs)
{
    const char *variables[countof(work->self.recipe.variables.items)];
    owned_json *task = json_loads(work->self.describe.migration, 0, NULL);
    json_object_set_new(task, "step", json_string(runs ? "run" : "digest"));
    json_object_set_new(task, "title", json_string(TITLE));
    json_object_set_new(task, "bytes_max",
                        json_integer((json_int_t)work->host->config.limits.tmp_bytes));
    owned_mem char *text = json_dumps(task, JSON_COMPACT);
    const struct command_job job = {.task = text,
                                    .variables = {variables, choose_variables(work, variables)},
                                    .has_services = runs};
    return command_job_start(work, &job);
}

static struct hash hash_texts(struct doc_words first, struct doc_words second)
{
    struct hash_state state;
    struct hash hash;
    hash_init(&state);
    stage_hash_strings(&state, first.items, first.count);
    stage_hash_strings(&state, second.items, second.count);
    hash_final(&state, &hash);
    return hash;
}

/* ---- the inputs ------------------------------------------------------------------------------ */

/* The job needs an output folder for its task, but nothing is kept. */
static char *name_scratch(struct prepare_work *work) { return stage_layer_key(work, "inputs"); }

/* If the second half is repeated, the job would see the outputs of the first time. */
static enum stage_result start_digest(struct prepare_work *work)
{
    return doc_hash_is_set(&work->self.migration) ? STAGE_DONE : start_step(work, false);
}

static enum stage_result finish_digest(struct prepare_work *work, const struct operation_end *end)
{
    enum stage_result result = STAGE_DONE;
    owned_json *report = command_job_finish(work, end->job, TITLE, &result);
    const char *const texts[] = {work->owner, work->project, work->self.describe.migration,
                                 json_in_str(report, "digest", "")};
    if (report)
        work->self.migration =
            hash_texts((struct doc_words){texts, countof(texts)}, (struct doc_words){0});
    return result;
}

const struct stage stage_migrate_inputs = {
    .count = count, .key = name_scratch, .start = start_digest, .finish = finish_digest};

/* ---- the data -------------------------------------------------------------------------------- */

static char *key(struct prepare_work *work)
{
    const struct env *env = work->self.env;
    const char *settings = work->self.recipe.project_settings;
    const char *variables[countof(work->self.recipe.variables.items)];
    owned_json *run = json_loads(settings ? settings : "{}", 0, NULL);
    owned_mem char *own = json_dumps(json_object_get(run, "env"), JSON_SORT_KEYS);
    owned_buf versions = BUF_INIT;
    packages_list(env, &versions);
    const char *const texts[] = {env->key, buf_str(&versions), own ? own : "",
                                 work->services ? work->services : ""};
    struct hash hash = hash_texts((struct doc_words){texts, countof(texts)},
                                  (struct doc_words){variables, choose_variables(work, variables)});
    char hex[HASH_HEX];
    owned_mem char *unit = units_hold(work, work->self.migration);
    return mem_printf("%s/data-%.32s", unit, hash_hex(&hash, hex));
}

static void note_origin(struct prepare_work *work, const char *origin)
{
    const struct describe *describe = &work->self.describe;
    for (size_t i = 0; i < describe->note_count; i++)
        if (describe->note_messages[i] == MESSAGE_MIGRATION)
            return;
    stage_note_as(work, MESSAGE_MIGRATION,
                  mem_printf("migrate: %s%s", origin,
                             work->secrets.len > 0 ? ", without the secret variables" : ""));
}

static bool load(struct prepare_work *work)
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "h"}, {60, "min"}, {1, "s"}};
    struct stat st;
    if (stat(work->output.path, &st) != 0)
        return false;
    int64_t age_s = (int64_t)(clock_wall_ms() / 1000) - st.st_mtime;
    size_t at = 0;
    while (at + 1 < countof(units) && age_s < 2 * units[at].seconds)
        at++;
    owned_mem char *origin = mem_printf("reused the data that was made %" PRId64 " %s ago",
                                        age_s / units[at].seconds, units[at].name);
    note_origin(work, origin);
    return true;
}

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    owned_mem char *unit = mem_strdup(work->output.path);
    if (file_make_dirs(dirname(unit), 0755, &err))
        return stage_fail_modules(work, BLAME_CLUSTER, err.text);
    return start_step(work, true);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    enum stage_result result;
    owned_json *report = command_job_finish(work, end->job, TITLE, &result);
    if (!report)
        return result;
    owned_mem char *origin = mem_printf("made new data in %.1f s", (double)end->job->wall_ms / 1e3);
    note_origin(work, origin);
    return command_job_keep(work);
}

const struct stage stage_migrate = {.count = count,
                                    .key = key,
                                    .load = load,
                                    .start = start,
                                    .finish = finish,
                                    .layer = STAGE_ABOVE_TREE};
