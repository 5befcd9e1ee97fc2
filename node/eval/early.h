/* early: the failures of a project's tests on this node, kept for clients that follow the
 * evaluation. They are no results: a later run of a module may decide otherwise. */
#ifndef NODE_EVAL_EARLY_H
#define NODE_EVAL_EARLY_H

#include "node/eval/executor.h"
#include "runner/job/job_early.h"

struct project;

/* For the jobs of `project`, which outlives them. Only evaluations of one project without an
 * instructor's rules keep failures, since every reader may see all of their tests. */
struct job_early early_failures_hook(struct project *project, const struct doc *doc);

/* JSON lines without secrets, which only grow: {"module", "in_order", "result"}. Borrowed until
 * the loop goes on; NULL if the project is not here. */
const struct buf *early_lines(const struct executor *executor, uint64_t eval);

#endif
