/* stage_imports: lets pytest import the test modules of an old commit or of a project with a syntax
 * error, or tries the packages that a student has pinned. No test runs. The search for a set-up
 * (setup.h) decides on the counts. */
#include "node/prepare/stage.h"

#include "node/doc/arena.h"
#include "node/score/as_of.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

#define ERROR_MAX 399 /* bytes */

static size_t count(const struct prepare_work *work) { return setup_wants_imports(&work->setups); }

static enum stage_result start(struct prepare_work *work)
{
    struct job_spec spec = stage_job(work, JOB_DISCOVER, work->self.env);
    prepare_fill(&work->self, &spec);
    recipe_fill_job(&work->self.recipe, &work->req->options, &work->secrets, &spec);
    spec.asked.imports = true;
    return stage_start_job(work, &spec);
}

/* A job without a report has crashed or met a limit, which is no reason for a retry. */
static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *result = end->job;
    if (result->verdict.blame == BLAME_CLUSTER)
        return stage_fail_modules(work, BLAME_CLUSTER, result->verdict.message);
    owned_json *report = stage_read_report(result);
    owned_mem char *error = mem_strdup(json_in_str(report, "error", result->verdict.message));
    variables_mask_text(&work->secrets, error);
    stage_report(work)->imports = (struct setup_imports){
        .is_counted = true,
        .modules = (size_t)json_in_int(report, "modules", 0),
        .imported = (size_t)json_in_int(report, "imported", 0),
        .failed = (size_t)json_in_int(report, "failed", 0),
        .error = arena_text(work->arena, error, u64_min(strcspn(error, "\r\n"), ERROR_MAX)),
        .is_syntax_error = json_in_bool(report, "is_syntax_error", false),
        .has_syntax_error = json_in_bool(report, "has_syntax_error", false),
        .parsing_python = (unsigned)json_in_int(report, "parsing_python", 0),
        .may_need_older_python = as_of_could_help(error, result->verdict.codes, true)};
    return STAGE_DONE;
}

const struct stage stage_imports = {
    .count = count, .start = start, .finish = finish, .is_judged = true};
