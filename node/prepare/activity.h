/* activity: tells a waiting user what a preparation is doing, or which import does not end. The
 * texts may quote installers and the project's code, so secrets are taken out here. */
#ifndef NODE_PREPARE_ACTIVITY_H
#define NODE_PREPARE_ACTIVITY_H

#include "node/prepare/variables.h"
#include "proto/wire/work.h"

#define ACTIVITY_SLOW_STEP_MS   5000
#define ACTIVITY_SLOW_IMPORT_MS 10000

struct job;
struct prepare_work;

/* Fills `out` and returns true if `job`, which may be NULL, has been importing one file for
 * ACTIVITY_SLOW_IMPORT_MS. */
bool activity_find_import(const struct job *job, const struct variables *secrets,
                          struct work_activity *out);

/* Fills `out` and returns true if the reported step of `work` has taken ACTIVITY_SLOW_STEP_MS, or
 * if its job has a slow import. `title` is the `activity` of its current stage. */
bool activity_find_slow_step(const struct prepare_work *work, const char *title,
                             struct work_activity *out);

#endif
