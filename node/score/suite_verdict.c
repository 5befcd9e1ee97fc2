/* Derives verdicts from a summary. The counts alone are not enough: a missed coverage threshold or
 * a refused clone fails a project in which no test has failed. */
#include "node/score/suite_verdict.h"

#include <assert.h>

static bool runs_own_tests(const struct doc_req *req)
{
    if (!req || req->search || req->hand_in.assignment)
        return false;
    /* The first release stored an instructor's tests without `grading`. */
    return req->grading ? req->grading->module_count == 0 : !doc_hash_is_set(&req->overlay);
}

enum suite_verdict suite_verdict_of_project(const struct doc_req *req,
                                            const struct summary_project *project)
{
    const struct summary_tally *tally = &project->tally;
    if (!runs_own_tests(req))
        return SUITE_NO_VERDICT;
    if (project->phase != SUMMARY_FINISHED)
        return SUITE_UNFINISHED;
    if (summary_bad(tally) > 0 || project->fault_count > 0 ||
        project->repair.kind == REPAIR_FAILED ||
        (summary_is_bad(project->outcome) && project->blame != BLAME_CLUSTER))
        return SUITE_FAILED;
    if (!project->has_nota || project->repair.kind != REPAIR_NONE)
        return SUITE_INCOMPLETE;
    if (project->outcome == OUTCOME_CANCELLED)
        return SUITE_CANCELLED;
    bool has_tests =
        summary_good(tally) + tally->skipped + tally->xfailed > project->skipped_modules;
    return has_tests ? SUITE_PASSED : SUITE_NO_TESTS;
}

enum suite_verdict suite_verdict_of(const struct doc_req *req, const struct summary *summary)
{
    if (!runs_own_tests(req))
        return SUITE_NO_VERDICT;
    if (summary->status < SUMMARY_DONE)
        return SUITE_UNFINISHED;
    enum suite_verdict worst = summary->project_count > 0 ? SUITE_PASSED : SUITE_NO_TESTS;
    if (summary->status == SUMMARY_CANCELLED)
        worst = SUITE_CANCELLED;
    for (size_t p = 0; p < summary->project_count; p++) {
        enum suite_verdict verdict = suite_verdict_of_project(req, &summary->projects[p]);
        worst = verdict > worst ? verdict : worst;
    }
    return worst;
}

const char *suite_verdict_name(enum suite_verdict verdict)
{
    static const char *const names[SUITE_VERDICTS] = {
        [SUITE_PASSED] = "passed",       [SUITE_NO_TESTS] = "no_tests",
        [SUITE_CANCELLED] = "cancelled", [SUITE_INCOMPLETE] = "incomplete",
        [SUITE_FAILED] = "failed",
    };
    assert(verdict < SUITE_VERDICTS);
    return names[verdict];
}

void suite_verdict_put(struct json_out *out, enum suite_verdict verdict)
{
    if (verdict != SUITE_NO_VERDICT)
        json_out_key_str(out, "verdict", suite_verdict_name(verdict));
}
