/* batch: runs one batch of a stress test (search) as a sandboxed job, and turns its report into a
 * result record. A stress test runs programs on generated inputs until they disagree. Each input is
 * a round, and a batch is a range of rounds that is scheduled like a test module. */
#include "node/eval/internal.h"

#include "proto/base/mem.h"

#include <inttypes.h>

#define ROUND_MS 10 /* the estimated time of a round, which runs three short programs */

/* Reads the range of rounds from the name of module number `m`. */
static int parse_batch(const struct doc *doc, uint32_t m, struct search_batch *out, struct err *err)
{
    const char *name = doc_plan(doc, 0)->modules[m].path;
    out->search = doc->req->search;
    return doc_batch_parse(out->search, name, &out->first, &out->last)
               ? 0
               : err_set(err, ERR_INVALID, "\"%s\" is not a batch of this stress test", name);
}

uint32_t batch_estimate(const struct doc *doc, uint32_t m)
{
    struct search_batch batch;
    return parse_batch(doc, m, &batch, NULL) ? ROUND_MS : (batch.last - batch.first + 1) * ROUND_MS;
}

struct job *batch_start(const struct attempt *attempt, const struct doc *doc,
                        const struct job_callbacks *callbacks, void *arg, struct err *err)
{
    const struct executor *executor = attempt->project->owner;
    const struct doc_search *search = doc->req->search;
    struct job_spec spec = {
        .kind = JOB_ROUNDS, .limits = executor->config.limits, .slot = attempt->slot};
    struct search_batch batch;
    if (parse_batch(doc, attempt->work.m, &batch, err))
        return NULL;
    prepare_fill(attempt->project->prepared, &spec);
    const uint64_t numbers[] = {search->seed + batch.first - 1, batch.last - batch.first + 1,
                                search->size, search->time_limit_ms, search->memory_mb};
    char *args[countof(numbers)];
    for (size_t i = 0; i < countof(numbers); i++)
        spec.args[spec.arg_count++] = args[i] = mem_printf("%" PRIu64, numbers[i]);
    struct job *job = engine_start(executor->config.engine, &spec, callbacks, arg, err);
    for (size_t i = 0; i < countof(numbers); i++)
        free(args[i]);
    return job;
}

int batch_judge(const struct attempt *attempt, const struct doc *doc,
                const struct job_result *result, struct search_report *report, struct doc_rec *rec,
                struct err *err)
{
    struct search_batch batch;
    *report = (struct search_report){.texts = BUF_INIT};
    if (parse_batch(doc, attempt->work.m, &batch, err) ||
        search_report_read(report, &batch, &result->verdict, &result->blob, err))
        return err->code;
    rec->real = true;
    rec->outcome = report->has_found ? OUTCOME_FAILED : OUTCOME_PASSED;
    rec->blame = report->has_found ? BLAME_TESTS : BLAME_NONE;
    rec->message = report->has_found ? report->message : NULL;
    rec->found = report->has_found ? &report->found : NULL;
    rec->ms = result->wall_ms < UINT32_MAX ? (uint32_t)result->wall_ms : UINT32_MAX;
    bool has_failed = report->has_found && report->found.size > 0;
    rec->tally = (struct doc_tally){.passed = report->passed, .failed = has_failed};
    return 0;
}
