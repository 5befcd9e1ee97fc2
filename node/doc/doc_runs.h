/* doc_runs: says which of the instructor's modules run together, and which run twice.
 *
 * Tests written for another grader may have to share one process. Such a group of modules is a
 * "complete run", and its results make the mark. If one of its modules is hidden, the visible ones
 * run again without it, which gives output that students may read. These "second runs" are the last
 * modules of a project's plan, with DOC_SECOND_RUN_PREFIX in front of their paths. Their tests have
 * the usual ids.
 *
 * `grading` may be NULL in all functions. */
#ifndef NODE_DOC_DOC_RUNS_H
#define NODE_DOC_DOC_RUNS_H

#include "node/doc/doc_grading.h"

#define DOC_SECOND_RUN_PREFIX ".second/"

/* Returns the number of the complete run that includes the module at `path`, or 0 for none. */
uint32_t doc_run_number(const struct doc_grading *grading, const char *path);

/* Says whether a complete run includes a hidden module. Returns false if `run` is 0. */
bool doc_run_has_hidden(const struct doc_grading *grading, uint32_t run);

/* Says whether the module at `path` gets a second run. */
bool doc_has_second_run(const struct doc_grading *grading, const char *path);

/* Says whether `path`, taken from a plan, names a second run. */
bool doc_is_second_run(const struct doc_grading *grading, const char *path);

/* Returns `path` without the prefix DOC_SECOND_RUN_PREFIX if it names a second run, and otherwise
 * unchanged. */
const char *doc_strip_second_run(const struct doc_grading *grading, const char *path);

#endif
