/* operation: the job, environment, tree or helper that a stage waits for, one at a time. */
#ifndef NODE_PREPARE_OPERATION_H
#define NODE_PREPARE_OPERATION_H

#include "runner/env/env.h"
#include "runner/intake/helper.h"
#include "runner/intake/materialise.h"
#include "runner/job/engine.h"

/* At most one field is set; none for a helper that succeeded. The receiver releases `env`. The
 * others are borrowed for the call. */
struct operation_end {
    struct job_result *job;
    const struct env *env;
    const struct env_failure *env_failure;
    const struct err *helper_error;
};

/* Begins zeroed, but for `done` and `arg`. */
struct operation {
    /* Called from the loop, once for each operation. It may start the next one, or free `self`. */
    void (*done)(void *arg, const struct operation_end *end);
    void *arg;
    struct job *job;
    struct env_ticket *ticket;
    struct materialise *materialise;
    struct helper *helper;
};

bool operation_is_pending(const struct operation *self);

/* As engine_start(), env_acquire(), materialise_start() and helper_start(), with their errors. No
 * operation may be pending. */
int operation_start_job(struct operation *self, struct engine *engine, const struct job_spec *spec,
                        struct err *err) ERR_CHECKED;
void operation_acquire(struct operation *self, struct env_store *envs,
                       const struct env_request *request);
int operation_unpack(struct operation *self, struct event_base *base,
                     const struct materialise_spec *spec, struct err *err) ERR_CHECKED;
int operation_start_helper(struct operation *self, struct event_base *base,
                           const struct helper_spec *spec, struct err *err) ERR_CHECKED;

/* Stops the operation, if any. A job stays pending until its processes have ended, and `done` is
 * called then. The others end at once, without `done`. */
void operation_cancel(struct operation *self);

/* The same, but a job is left alone: its engine must have been freed. */
void operation_fini(struct operation *self);

#endif
