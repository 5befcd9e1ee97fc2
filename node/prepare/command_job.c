#include "node/prepare/command_job.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"

#include <string.h>

#define TASK_FILE  ".testmesh-task" /* commands.py reads its instructions from this file */
#define TAIL_BYTES 500              /* how much output a message quotes; the log has all of it */

enum stage_result command_job_start(struct prepare_work *work, const struct command_job *job)
{
    struct err err = ERR_INIT;
    if (stage_open_output(work, &err))
        return stage_fail_modules(work, BLAME_CLUSTER, err.text);
    owned_mem char *path = mem_printf("%s/" TASK_FILE, work->output.fresh);
    if (cache_write_file(path, job->task, strlen(job->task), 0644, &err))
        return stage_fail_modules(work, BLAME_CLUSTER, err.text);
    struct job_spec spec = stage_job(work, JOB_SETUP, work->self.env);
    prepare_fill(&work->self, &spec);
    spec.services = job->has_services ? spec.services : NULL;
    spec.asked.is_mirror = work->req->options.is_mirror;
    spec.asked.variables = job->variables.items;
    spec.asked.variable_count = job->variables.count;
    if (spec.limits.wall_ms < work->host->module_ms)
        spec.limits.wall_ms = work->host->module_ms;
    return stage_start_job(work, &spec);
}

/* Returns the last line of the text if it is the exception of a Python traceback, or else NULL. */
static const char *find_exception(const char *text, const char *end)
{
    bool is_after_frame = false;
    for (const char *line = text; line < end; line += strcspn(line, "\n") + 1) {
        if (is_after_frame && *line != ' ' && line + strcspn(line, "\n") == end)
            return line;
        is_after_frame = str_starts_with(line, "  File \"") || (is_after_frame && *line == ' ');
    }
    return NULL;
}

/* Returns `reason` followed by the last lines of the output; owned. A final exception comes before
 * its traceback, because tables show only the first line of a message. */
static char *append_output_tail(const char *reason, const struct buf *output)
{
    const char *text = buf_str(output), *end = text + output->len;
    while (end > text && end[-1] == '\n')
        end--;
    if (end - text > TAIL_BYTES) {
        const char *line = memchr(end - TAIL_BYTES, '\n', TAIL_BYTES);
        text = line ? line + 1 : end - TAIL_BYTES;
    }
    const char *exception = find_exception(text, end);
    if (exception)
        return mem_printf("%s: %.*s\n%.*s", reason, (int)(end - exception), exception,
                          (int)(exception - 1 - text), text);
    return mem_printf("%s%s%.*s", reason, end > text ? ": " : "", (int)(end - text), text);
}

/* Reports a failed command. The output is masked, because a secret's value may also occur in the
 * project's files. For a student's own tests the failure is only a note: their tree lacks the
 * instructor's files, which the command may need. */
static enum stage_result fail_command(struct prepare_work *work, const char *reason,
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

enum stage_result command_job_keep(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    return stage_keep_output(work, &err) ? stage_fail_modules(work, BLAME_CLUSTER, err.text)
                                         : STAGE_DONE;
}

json_t *command_job_finish(struct prepare_work *work, struct job_result *job, const char *title,
                           enum stage_result *result)
{
    if (job->verdict.outcome != OUTCOME_PASSED) {
        owned_mem char *reason = mem_printf("%s: %s", title, job->verdict.message);
        *result = job->verdict.blame == BLAME_CLUSTER
                      ? stage_fail_modules(work, BLAME_CLUSTER, reason)
                      : fail_command(work, reason, &job->output.kept);
        return NULL;
    }
    owned_json *report = stage_read_report(job);
    const char *error = json_in_str(report, "error", NULL);
    const char *fault = json_in_str(report, "fault", report ? NULL : "the set-up gave no response");
    if (error) {
        stage_note_failed_build(work, work->python); /* such as `make` */
        *result = fail_command(work, error, &job->output.kept);
    } else if (fault) {
        *result = stage_fail_modules(work, BLAME_CLUSTER, fault);
    }
    return error || fault ? NULL : steal_ptr(&report);
}
