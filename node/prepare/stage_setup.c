/* stage_setup: runs a project's set-up commands in the environment of the tests, without secrets
 * (runner/harness/commands.py). A layer over the project's files could not remove any, so the whole
 * tree that the commands leave is stored in the project's cache folder (unit), and replaces the
 * unpacked tree:
 *
 *   DIR/<unit>/set-up-<hash of all that the commands see>/
 *
 * If the project was sent as a patch, the files that the commands left alone then become hard links
 * into the unpacked tree, `work->src`. */
#include "node/prepare/command_job.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#define TITLE       "the set-up command"
#define FAILED_STEP ".testmesh/failed-step" /* as in commands.py */

static void put_strings(struct json_out *json, const char *name, struct doc_words strings)
{
    json_out_key_array(json, name);
    for (size_t i = 0; i < strings.count; i++)
        json_out_str(json, strings.items[i]);
    json_out_close_array(json);
}

/* Appends the JSON for commands.py. The `given` modules and files are the instructor's. */
static void put_task(const struct prepare_work *work, struct buf *out)
{
    const struct recipe_setup *setup = &work->self.recipe.setup;
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_str(&json, "title", TITLE);
    json_out_key_bool(&json, "is_of_job", setup->is_of_job);
    put_strings(&json, "commands", setup->commands);
    json_out_key_str(&json, "folder", setup->folder ? setup->folder : "");
    json_out_key_uint(&json, "bytes_max", work->host->config.limits.tmp_bytes);
    put_strings(&json, "modules",
                (struct doc_words){(const char *const *)work->given, work->given_count});
    put_strings(&json, "files", work->given_files);
    if (work->folder)
        json_out_key_str(&json, "given_folder", work->folder);
    json_out_key_bool(&json, "has_formats", work->has_formats);
    json_out_close_object(&json);
}

static size_t count(const struct prepare_work *work)
{
    return work->self.recipe.setup.commands.count > 0 || work->self.recipe.setup.is_of_job;
}

static char *key(struct prepare_work *work)
{
    const struct recipe *recipe = &work->self.recipe;
    owned_buf task = BUF_INIT;
    put_task(work, &task);
    const char *const texts[] = {buf_str(&task),
                                 work->project,
                                 work->self.env->key,
                                 work->self.env->left_out,
                                 recipe->project_settings ? recipe->project_settings : "",
                                 work->services ? work->services : "",
                                 work->is_installed ? "installed" : ""};
    struct hash_state state;
    struct hash hash;
    char hex[HASH_HEX];
    hash_init(&state);
    stage_hash_strings(&state, texts, countof(texts));
    stage_hash_strings(&state, recipe->variables.items, recipe->variables.count);
    hash_final(&state, &hash);
    return mem_printf("%s/set-up-%.32s", work->unit, hash_hex(&hash, hex));
}

static enum stage_result start(struct prepare_work *work)
{
    const struct recipe_variables *variables = &work->self.recipe.variables;
    owned_buf task = BUF_INIT;
    put_task(work, &task);
    const struct command_job job = {.task = buf_str(&task),
                                    .variables = {variables->items, variables->count},
                                    .has_services = true};
    return command_job_start(work, &job);
}

/* A failed step of a workflow stops nothing. The tree has the note on it, so that a run which
 * reuses the tree gets the note too. */
static void note_failed_step(struct prepare_work *work, const char *tree)
{
    owned_mem char *path = mem_printf("%s/" FAILED_STEP, tree);
    owned_buf note = BUF_INIT;
    struct err ignored = ERR_INIT;
    if (!work->self.recipe.setup.is_of_job || file_read(path, DOC_TEXT_MAX, &note, &ignored))
        return;
    variables_mask(&work->secrets, &note);
    if (note.len > 0)
        stage_note_as(work, MESSAGE_JOB_STEPS, mem_strdup(buf_str(&note)));
}

static bool load(struct prepare_work *work)
{
    note_failed_step(work, work->output.path);
    return true;
}

/* Links only save disk space, so the tree is also kept if the helper process fails. */
static enum stage_result link_unchanged_files(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    const char *const argv[] = {"share", "equal", work->output.fresh, work->src, NULL};
    work->output.origin = mem_strdup(work->src);
    return stage_start_helper(work, argv, &err) ? command_job_keep(work) : STAGE_PENDING;
}

/* Called after the job, and again without a job after link_unchanged_files(). */
static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    enum stage_result result;
    if (!end->job)
        return command_job_keep(work);
    owned_json *report = command_job_finish(work, end->job, TITLE, &result);
    if (!report && result == STAGE_FAILED && work->self.recipe.setup.is_of_tox)
        work->failure.kind = SETUP_TOX_COMMAND;
    if (!report && result == STAGE_FAILED && work->self.recipe.setup.is_of_job) {
        stage_note_as(work, MESSAGE_JOB_STEPS, steal_ptr(&work->failure.message));
        work->failure = (struct prepare_failure){0};
        return STAGE_DONE;
    }
    if (!report)
        return result;
    note_failed_step(work, work->output.fresh);
    return work->base.src ? link_unchanged_files(work) : command_job_keep(work);
}

const struct stage stage_setup = {.count = count,
                                  .key = key,
                                  .load = load,
                                  .start = start,
                                  .finish = finish,
                                  .layer = STAGE_AS_TREE,
                                  .activity = "running the set-up command"};
