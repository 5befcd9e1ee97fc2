/* doc_runs: complete runs, and their second runs. Pure.
 *
 * A format may put the instructor's modules into a complete run (`doc_grading.runs`): they share
 * one process, whose results make the mark. If one of them is hidden, the visible ones run again
 * without it, for students to read. A plan has these second runs as its last modules, with
 * DOC_SECOND in front of their paths. Their tests have the usual ids.
 *
 * `grading` may be NULL in all functions. */
#ifndef NODE_DOC_DOC_RUNS_H
#define NODE_DOC_DOC_RUNS_H

#include "node/doc/doc_grading.h"

#define DOC_SECOND ".second/"

/* The number of the complete run that has the module at `path`; 0 for none. */
uint32_t doc_run_of(const struct doc_grading *grading, const char *path);

/* Whether a complete run has a hidden module. Run 0 has none. */
bool doc_run_has_hidden(const struct doc_grading *grading, uint32_t run);

/* Whether the module at `path` gets a second run. */
bool doc_has_second(const struct doc_grading *grading, const char *path);

/* Whether a module of a plan is a second run. */
bool doc_is_second(const struct doc_grading *grading, const char *path);

/* The path of a plan's module, without DOC_SECOND if it is a second run. Borrows from `path`. */
const char *doc_without_second(const struct doc_grading *grading, const char *path);

#endif
