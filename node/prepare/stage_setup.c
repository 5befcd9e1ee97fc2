/* stage_setup: runs the recipe's set-up commands in the environment of the tests. A command that
 * fails costs a note. The files that each writes are a layer:
 *
 *   DIR/<unit>/<layer>-<environment>-<folder's name>/ */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

static const struct recipe_command *command_of(const struct prepare_work *work)
{
    return &work->self.recipe.commands[work->order.item];
}

static enum stage_result leave_out(struct prepare_work *work, const char *why)
{
    stage_note(work, mem_printf("%s: %.800s", command_of(work)->name, why));
    return STAGE_DONE;
}

static size_t count(const struct prepare_work *work) { return work->self.recipe.command_count; }

static char *key(struct prepare_work *work)
{
    return stage_layer_key(work, command_of(work)->layer);
}

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    if (stage_open_output(work, &err))
        return leave_out(work, err.text);
    struct job_spec spec = stage_job(work, command_of(work)->kind, work->self.env);
    prepare_fill(&work->self, &spec);
    spec.args[spec.arg_count++] = command_of(work)->argument;
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    struct err err = ERR_INIT;
    if (end->job->verdict.outcome != OUTCOME_PASSED)
        return leave_out(work, end->job->verdict.message);
    owned_json *report = stage_read_report(end->job);
    const char *error = json_in_str(report, "error", report ? NULL : "it gave no response");
    if (error)
        return leave_out(work, error);
    return stage_keep_output(work, &err) ? leave_out(work, err.text) : STAGE_DONE;
}

const struct stage stage_setup = {
    .count = count, .key = key, .start = start, .finish = finish, .layer = STAGE_BELOW_TREE};
