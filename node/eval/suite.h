/* suite: sorts a project's test modules into suites. Modules of one suite may share a session (a
 * pytest process), and run under the same grading rules. slot_run.c calls it before each session.
 * Pure. */
#ifndef NODE_EVAL_SUITE_H
#define NODE_EVAL_SUITE_H

#include "node/doc/doc_grading.h"
#include "runner/job/engine.h"

/* A suite's number is group * SUITE_KINDS + kind, with the kinds below. Most modules are in group
 * 0. Separate groups exist for:
 *
 *   - modules that are not Python files, whose expected answers must not be in a process
 *     that imports the project;
 *   - each set of modules that must run together, and its second run without the hidden tests;
 *   - each other module with only the hidden tests of a file (DOC_HIDDEN_PREFIX), run alone. */
enum suite {
    SUITE_OWN,     /* the project's own tests */
    SUITE_VISIBLE, /* the instructor's tests, run without the hidden files */
    SUITE_HIDDEN,  /* the instructor's hidden files, and modules that run with them */
    SUITE_KINDS,
};

/* Returns the suite of the module at `path`. `grading` may be NULL. */
enum suite suite_classify(const struct doc_grading *grading, const char *path);

/* The instructor's rules for a job (`given`), and the lists that they point to, which are owned. */
struct suite_rules {
    struct job_given given;
    struct job_points *points;
    const char **files;
    const char **hidden;
};

/* Returns the instructor's rules for a suite's jobs, or NULL for SUITE_OWN. The result borrows from
 * `self` and `grading`. */
const struct job_given *suite_rules_init(struct suite_rules *self,
                                         const struct doc_grading *grading, enum suite suite_id);
void suite_rules_fini(struct suite_rules *self);

#endif
