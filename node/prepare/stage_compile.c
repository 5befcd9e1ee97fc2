/* stage_compile: compiles the sources once for all jobs. Byte code only saves time, so the tests
 * also run without it. */
#include "node/prepare/stage.h"

#include "proto/base/log.h"

/* Below this size, a job of its own costs more than compiling in each process. */
#define COMPILED_MIN_BYTES (24u << 10)

static size_t count(const struct prepare_work *work)
{
    return !work->is_search &&
           (work->given_count > 0 || work->self.describe.python_bytes >= COMPILED_MIN_BYTES);
}

static char *key(struct prepare_work *work) { return stage_layer_key(work, "pyc"); }

static bool load(struct prepare_work *work)
{
    codes_note(&work->host->codes, work->output.path);
    return true;
}

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    codes_note(&work->host->codes, work->output.path);
    if (stage_open_output(work, &err)) {
        log_warn("compile_not_kept", "%s", err.text);
        return STAGE_DONE;
    }
    codes_offer(&work->host->codes, work->output.path, work->output.fresh);
    struct job_spec spec = stage_job(work, JOB_COMPILE, work->self.env);
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct verdict_result *verdict = &end->job->verdict;
    struct err err = ERR_INIT;
    if (verdict->outcome != OUTCOME_PASSED || !codes_keep(work->output.path, work->output.fresh))
        log_warn("compile_failed", "project=%s %s", work->project, verdict->message);
    else if (stage_keep_output(work, &err))
        log_warn("compile_not_kept", "%s", err.text);
    return STAGE_DONE;
}

const struct stage stage_compile = {.count = count,
                                    .key = key,
                                    .load = load,
                                    .start = start,
                                    .finish = finish,
                                    .layer = STAGE_ABOVE_TREE};
