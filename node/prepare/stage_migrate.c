/* stage_migrate: runs a project's `migrate` command once, and keeps its files and its database as a
 * layer (runner/harness/migration.py). A first job hashes the command's inputs, which `setup` may
 * have made. The layer outlasts other changes of the project, so it has a unit of its own:
 *
 *   DIR/<hash of owner, command and inputs>/data-<hash of packages, servers and
 * variables>[-<time>]/
 *
 * A second job compares the project with the record of the files that the command has read. Without
 * `migrate_inputs` that record decides, so the unit has several versions, named by their time.
 *
 * The unit's name is the same on all nodes. A plan records it, which keeps it from the sweep. */
#include "node/prepare/command_job.h"
#include "node/prepare/units.h"

#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "proto/base/str.h"
#include "runner/env/packages.h"

#include <dirent.h>
#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#define TITLE           "the migrate command"
#define READS_FILE      "/.testmesh/data/reads.json"
#define READS_BYTES_MAX ((size_t)16 << 20)
#define VERSIONS_MAX    8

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

/* `records` is NULL except for the step "check". */
static enum stage_result start_step(struct prepare_work *work, const char *step, json_t *records)
{
    const char *variables[countof(work->self.recipe.variables.items)];
    owned_json *task = json_loads(work->self.describe.migration, 0, NULL);
    json_object_set_new(task, "step", json_string(step));
    json_object_set(task, "records", records ? records : json_null());
    json_object_set_new(task, "title", json_string(TITLE));
    json_object_set_new(task, "bytes_max",
                        json_integer((json_int_t)work->host->config.limits.tmp_bytes));
    owned_mem char *text = json_dumps(task, JSON_COMPACT);
    const struct command_job job = {.task = text,
                                    .variables = {variables, choose_variables(work, variables)},
                                    .has_services = strcmp(step, "run") == 0};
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

/* ---- versions of the data -------------------------------------------------------------------- */

/* Returns the path of the data without a time, owned. */
static char *name_data(struct prepare_work *work)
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

static bool has_inputs(const struct prepare_work *work)
{
    owned_json *task = json_loads(work->self.describe.migration, 0, NULL);
    return json_array_size(json_object_get(task, "inputs")) > 0;
}

/* Returns the records of the newest versions of `data` by the suffixes of their names, owned.
 * Removes the older versions. A manifest or an unfinished output has a dot in its name. */
static json_t *read_records(struct prepare_work *work, const char *data)
{
    json_t *records = json_object();
    const char *prefix = strrchr(data, '/') + 1;
    owned_mem char *unit = mem_strndup(data, (size_t)(prefix - data));
    owned_mem struct dirent **entries = NULL;
    for (int i = scandir(unit, &entries, NULL, alphasort); i-- > 0;) {
        owned_mem struct dirent *entry = entries[i];
        if (!str_starts_with(entry->d_name, prefix) || strchr(entry->d_name, '.'))
            continue;
        owned_mem char *version = mem_printf("%s%s", unit, entry->d_name);
        owned_mem char *path = mem_printf("%s" READS_FILE, version);
        owned_buf text = BUF_INIT;
        struct err err = ERR_INIT;
        if (json_object_size(records) == VERSIONS_MAX)
            units_remove_layer(work->host, version);
        else if (file_read(path, READS_BYTES_MAX, &text, &err) == 0)
            json_object_set_new(records, version + strlen(data), json_string(buf_str(&text)));
    }
    return records;
}

/* `suffix` is a key of read_records(), or NULL if no record fits. */
static void choose_data(struct prepare_work *work, const char *suffix)
{
    owned_mem char *data = name_data(work);
    uint32_t random;
    rand_system(&random, sizeof random);
    if (has_inputs(work))
        work->kept_data = steal_ptr(&data);
    else if (suffix && !strchr(suffix, '/'))
        work->kept_data = mem_printf("%s%s", data, suffix);
    else
        work->kept_data = mem_printf("%s-%012" PRIx64 "%08x", data, clock_wall_ms(), random);
}

/* ---- the inputs ------------------------------------------------------------------------------ */

enum { ITEM_DIGEST, ITEM_CHECK, ITEMS };

static size_t count_checks(const struct prepare_work *work) { return count(work) * ITEMS; }

/* A job needs an output folder for its task, but nothing is kept. That of the check lies in the
 * unit, which is thus verified before its records are read. */
static char *name_scratch(struct prepare_work *work)
{
    if (work->order.item == ITEM_DIGEST)
        return stage_layer_key(work, "inputs");
    owned_mem char *unit = units_hold(work, work->self.migration);
    return mem_printf("%s/check", unit);
}

/* If the second half is repeated, a job would see the outputs of the first time. */
static enum stage_result start_check(struct prepare_work *work)
{
    if (work->order.item == ITEM_DIGEST)
        return doc_hash_is_set(&work->self.migration) ? STAGE_DONE
                                                      : start_step(work, "digest", NULL);
    if (work->kept_data)
        return STAGE_DONE;
    owned_mem char *data = name_data(work);
    owned_json *records = read_records(work, data);
    if (json_object_size(records) > 0)
        return start_step(work, "check", records);
    choose_data(work, NULL);
    return STAGE_DONE;
}

static enum stage_result finish_check(struct prepare_work *work, const struct operation_end *end)
{
    enum stage_result result = STAGE_DONE;
    owned_json *report = command_job_finish(work, end->job, TITLE, &result);
    if (!report)
        return result;
    const char *const texts[] = {work->owner, work->project, work->self.describe.migration,
                                 json_in_str(report, "digest", "")};
    buf_puts(&work->data_remarks, json_in_str(report, "remark", ""));
    if (work->order.item == ITEM_DIGEST)
        work->self.migration =
            hash_texts((struct doc_words){texts, countof(texts)}, (struct doc_words){0});
    else
        choose_data(work, json_in_str(report, "data", NULL));
    return result;
}

const struct stage stage_migrate_inputs = {
    .count = count_checks, .key = name_scratch, .start = start_check, .finish = finish_check};

/* ---- the data -------------------------------------------------------------------------------- */

static char *key(struct prepare_work *work) { return mem_strdup(work->kept_data); }

static void note_origin(struct prepare_work *work, const char *origin)
{
    const struct describe *describe = &work->self.describe;
    for (size_t i = 0; i < describe->note_count; i++)
        if (describe->note_messages[i] == MESSAGE_MIGRATION)
            return;
    stage_note_as(work, MESSAGE_MIGRATION,
                  mem_printf("migrate: %s%s%s", origin,
                             work->secrets.len > 0 ? ", without the secret variables" : "",
                             buf_str(&work->data_remarks)));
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
    return start_step(work, "run", NULL);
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
                                    .layer = STAGE_ABOVE_TREE,
                                    .activity = "migrating the database"};
