/* early_failures: keeps the failures of tests as they happen on this node, so that clients that
 * follow an evaluation see them before the module ends. They are not results: a repeat after load
 * or a loss may decide otherwise. */
#ifndef NODE_EVAL_EARLY_FAILURES_H
#define NODE_EVAL_EARLY_FAILURES_H

#include "node/eval/executor.h"
#include "runner/job/job_early.h"

struct project;

/* Returns the callback through which jobs report failures to `project`, which must outlive them. It
 * is empty unless the evaluation has one project and no instructor's tests, since only then may
 * every reader see all tests. */
struct job_early early_failures_hook(struct project *project, const struct doc *doc);

/* Returns the failures so far as JSON lines {"module", "result", …}, with secrets masked.
 * Lines are only appended. The buffer is valid until control returns to the event loop. Returns
 * NULL if the project is not on this node. */
const struct buf *early_failures_lines(const struct executor *executor, uint64_t eval);

/* Whether the failures of an evaluation are collected. */
static inline bool early_failures_apply(const struct doc_req *req)
{
    bool may_hide = doc_has_given_tests(req) || (req->grading && req->grading->hidden_count > 0);
    return !may_hide && req->project_count == 1;
}

#endif
