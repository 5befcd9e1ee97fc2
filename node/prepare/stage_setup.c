/* stage_setup: runs a project's set-up commands in the environment of the tests, without secrets
 * (runner/harness/commands.py). A layer over the project's files could not remove any, so the whole
 * tree that the commands leave is stored in the project's cache folder (unit), and replaces the
 * unpacked tree:
 *
 *   DIR/<unit>/set-up-<hash of all that the commands see>/
 *
 * If the project was sent as a patch, the files that the commands left alone then become hard links
 * into the unpacked tree, `work->src`. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"
#include "runner/cache/cache_manifest.h"

#include <string.h>

#define TASK_FILE  ".testmesh-task" /* commands.py reads its instructions from this file */
#define TAIL_BYTES 500              /* how much output a message quotes; the log has all of it */

static void put_strings(struct json_out *json, const char *name, struct doc_words strings)
{
    json_out_key_array(json, name);
    for (size_t i = 0; i < strings.count; i++)
        json_out_str(json, strings.items[i]);
    json_out_close_array(json);
}

/* Appends the JSON for TASK_FILE. The `given` modules and files are the instructor's. */
static void put_task(const struct prepare_work *work, struct buf *out)
{
    const struct recipe_setup *setup = &work->self.recipe.setup;
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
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
    return work->self.recipe.setup.commands.count > 0;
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
    struct err err = ERR_INIT;
    if (stage_open_output(work, &err))
        return stage_fail_modules(work, BLAME_CLUSTER, err.text);
    owned_mem char *path = mem_printf("%s/" TASK_FILE, work->output.fresh);
    owned_buf task = BUF_INIT;
    put_task(work, &task);
    if (cache_write_file(path, task.data, task.len, 0644, &err))
        return stage_fail_modules(work, BLAME_CLUSTER, err.text);
    struct job_spec spec = stage_job(work, JOB_SETUP, work->self.env);
    prepare_fill(&work->self, &spec);
    spec.asked.is_mirror = work->req->options.is_mirror;
    spec.asked.variables = work->self.recipe.variables.items;
    spec.asked.variable_count = work->self.recipe.variables.count;
    if (spec.limits.wall_ms < work->host->module_ms)
        spec.limits.wall_ms = work->host->module_ms;
    return stage_start_job(work, &spec);
}

/* Returns `reason` followed by the last lines of the output; owned. */
static char *append_output_tail(const char *reason, const struct buf *output)
{
    const char *text = buf_str(output), *end = text + output->len;
    while (end > text && end[-1] == '\n')
        end--;
    if (end - text > TAIL_BYTES) {
        const char *line = memchr(end - TAIL_BYTES, '\n', TAIL_BYTES);
        text = line ? line + 1 : end - TAIL_BYTES;
    }
    return mem_printf("%s%s%.*s", reason, end > text ? ": " : "", (int)(end - text), text);
}

/* Reports a failed command. The output is masked, because a secret's value may also occur in the
 * project's files. For a student's own tests the failure is only a note: their tree lacks the
 * instructor's files, which the command may need. */
static enum stage_result fail_setup(struct prepare_work *work, const char *reason,
                                    struct buf *output)
{
    variables_mask(&work->secrets, output);
    buf_append(&work->self.setup_log, buf_str(output), output->len);
    owned_mem char *message = append_output_tail(reason, output);
    variables_mask_text(&work->secrets, message);
    if (!work->has_given_tests || work->given_count > 0)
        return stage_fail_modules(work, BLAME_PROJECT, message);
    stage_note(work, steal_ptr(&message));
    return STAGE_DONE;
}

static enum stage_result keep_tree(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    return stage_keep_output(work, &err) ? stage_fail_modules(work, BLAME_CLUSTER, err.text)
                                         : STAGE_DONE;
}

/* Links only save disk space, so the tree is also kept if the helper process fails. */
static enum stage_result link_unchanged_files(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    const char *const argv[] = {"share", "equal", work->output.fresh, work->src, NULL};
    work->output.origin = mem_strdup(work->src);
    return stage_start_helper(work, argv, &err) ? keep_tree(work) : STAGE_PENDING;
}

/* Called after the job, and again without a job after link_unchanged_files(). */
static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    struct job_result *job = end->job;
    if (!job)
        return keep_tree(work);
    if (job->verdict.outcome != OUTCOME_PASSED) {
        owned_mem char *reason = mem_printf("the set-up command: %s", job->verdict.message);
        return job->verdict.blame == BLAME_CLUSTER ? stage_fail_modules(work, BLAME_CLUSTER, reason)
                                                   : fail_setup(work, reason, &job->output.kept);
    }
    owned_json *report = stage_read_report(job);
    const char *error = json_in_str(report, "error", NULL);
    const char *fault = json_in_str(report, "fault", report ? NULL : "the set-up gave no response");
    if (error) {
        stage_note_failed_build(work, work->python); /* such as `make` */
        return fail_setup(work, error, &job->output.kept);
    }
    if (fault)
        return stage_fail_modules(work, BLAME_CLUSTER, fault);
    return work->base.src ? link_unchanged_files(work) : keep_tree(work);
}

const struct stage stage_setup = {
    .count = count, .key = key, .start = start, .finish = finish, .layer = STAGE_AS_TREE};
