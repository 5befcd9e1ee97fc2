/* stages: the kinds of submission that assignments add to the core's (node/submit/submit.h). Each
 * is a sequence of stages that ends with NULL, for `submit_input.stages`. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_STAGES_H
#define NODE_APPS_ASSIGNMENTS_STAGES_H

#include "node/submit/stages.h"

/* With SUBMIT_CUSTOM: one run of a student's attempt, whose request is `submit_input.draft`. The
 * files are an archive, a repository, or the bundle that the draft names. */
extern const struct submit_stage *const hand_in_stages[];

/* With SUBMIT_CUSTOM: only unpacks the archive of a class, as downloaded from a course platform. */
extern const struct submit_stage *const class_download_stages[];

/* With SUBMIT_CHECK: checks tests that replace an assignment's tests, and inherit their settings.
 */
extern const struct submit_stage *const replace_tests_stages[];

#endif
