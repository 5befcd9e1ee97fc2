/* The run in order has one process, so all of it delays the evaluation. Runs alone share the slots
 * with first runs, so they cost their share of the remaining time. */
#include "node/score/repeat_cost.h"

#include "proto/base/repeats.h"
#include "proto/base/u64.h"

#define NOTABLE_MS   5000
#define SLOW_LOST_MS 10000 /* a slow module has run at least this long before it begins again */

uint64_t repeat_cost_ms(const struct summary *summary, const struct summary_project *project)
{
    uint64_t total_ms = 0, alone_ms = 0, ordered_ms = 0, start_ms = UINT64_MAX, end_ms = 0;
    if (summary->project_count != 1 || project->only_alone + project->only_together > 0)
        return 0;
    for (size_t m = 0; m < project->module_count; m++) {
        const struct doc_rec *rec = summary->modules[project->first_module + m].rec;
        if (!rec || rec->repeat_changed)
            return 0;
        if (rec->cached || !rec->real)
            continue;
        total_ms += rec->ms;
        start_ms = u64_min(start_ms, rec->start_ms);
        end_ms = u64_max(end_ms, rec->start_ms + rec->ms);
        if (rec->repeats & REPEAT_IN_ORDER)
            ordered_ms = total_ms;
        if (rec->repeats & REPEAT_ALONE)
            alone_ms += rec->ms;
        else if (rec->repeats & REPEAT_SLOW)
            alone_ms += u64_min(rec->ms, SLOW_LOST_MS);
    }
    if (total_ms == 0)
        return 0;
    uint64_t tests_ms = u64_min(end_ms - start_ms, summary->eval_ms);
    uint64_t cost_ms = u64_min(ordered_ms, tests_ms);
    cost_ms += (tests_ms - cost_ms) * alone_ms / (total_ms + alone_ms);
    return cost_ms >= NOTABLE_MS && 5 * cost_ms > summary->eval_ms ? cost_ms : 0;
}

const char *repeat_cost_remedy(const struct doc_req *req)
{
    return req && req->kind == DOC_GIT ? "--independent" : "independent = yes in testmesh.ini";
}
