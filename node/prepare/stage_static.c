/* stage_static: runs Django's `manage.py collectstatic` in the environment of the tests. A failure
 * only adds a note for the user. The collected files are kept in the project's cache folder (unit),
 * and later jobs see them beneath the project's own files:
 *
 *   DIR/<unit>/static-<environment>-<folder's name>/ */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

static enum stage_result skip_with_note(struct prepare_work *work, const char *reason)
{
    stage_note(work, mem_printf("collectstatic: %.800s", reason));
    return STAGE_DONE;
}

static size_t count(const struct prepare_work *work) { return work->self.recipe.manage != NULL; }

static char *key(struct prepare_work *work) { return stage_layer_key(work, "static"); }

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    if (stage_open_output(work, &err))
        return skip_with_note(work, err.text);
    struct job_spec spec = stage_job(work, JOB_COLLECT, work->self.env);
    prepare_fill(&work->self, &spec);
    spec.args[spec.arg_count++] = work->self.recipe.manage;
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    struct err err = ERR_INIT;
    if (end->job->verdict.outcome != OUTCOME_PASSED)
        return skip_with_note(work, end->job->verdict.message);
    owned_json *report = stage_read_report(end->job);
    const char *error = json_in_str(report, "error", report ? NULL : "it gave no response");
    if (error)
        return skip_with_note(work, error);
    return stage_keep_output(work, &err) ? skip_with_note(work, err.text) : STAGE_DONE;
}

const struct stage stage_static = {.count = count,
                                   .key = key,
                                   .start = start,
                                   .finish = finish,
                                   .layer = STAGE_BELOW_TREE,
                                   .activity = "collecting the static files"};
