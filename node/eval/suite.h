/* suite: which modules of a project may share a session, and by which rules they run. Pure. */
#ifndef NODE_EVAL_SUITE_H
#define NODE_EVAL_SUITE_H

#include "node/doc/doc_grading.h"
#include "runner/job/engine.h"

/* The three kinds, and larger numbers for their groups: modules that are no Python files, whose
 * answers must not be in a process that imports the project, each complete run and each second run
 * (doc_runs.h), and each other module with DOC_TWIN, which runs alone. Modules with equal numbers
 * may share a session. */
enum suite {
    SUITE_OWN,     /* the project's */
    SUITE_VISIBLE, /* the instructor's, in a tree without the hidden ones */
    SUITE_HIDDEN,  /* the instructor's that are hidden as whole files, or run with such */
    SUITE_KINDS,
};

/* `grading` may be NULL. */
enum suite suite_classify(const struct doc_grading *grading, const char *path);

/* Owns the lists that `given` points to. */
struct suite_rules {
    struct job_given given;
    struct job_points *points;
    const char **files;
    const char **hidden;
};

/* Returns `job_spec.given` for a suite, NULL for SUITE_OWN. It borrows from `self` and `grading`.
 */
const struct job_given *suite_rules_init(struct suite_rules *self,
                                         const struct doc_grading *grading, enum suite suite_id);
void suite_rules_fini(struct suite_rules *self);

#endif
