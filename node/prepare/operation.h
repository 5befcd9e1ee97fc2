/* operation: one interface to the four asynchronous tasks that a stage of a preparation can wait
 * for: running a sandboxed job, acquiring an environment, unpacking (materialising) a project's
 * files, and running a helper process. One task runs at a time, so the driver needs only one
 * callback and one way to cancel. */
#ifndef NODE_PREPARE_OPERATION_H
#define NODE_PREPARE_OPERATION_H

#include "runner/env/env.h"
#include "runner/intake/helper.h"
#include "runner/intake/materialise.h"
#include "runner/job/engine.h"

/* The result of an operation. At most one field is set, and none after a successful helper or
 * unpacking. The receiver releases `env`. The other fields are borrowed for the call. */
struct operation_end {
    struct job_result *job;
    const struct env *env;
    const struct env_failure *env_failure;
    const struct err *helper_error;
};

/* Set `done` and `arg`, and zero the rest. The other fields are the handle of the pending task. */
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

/* Each of these starts an operation; none may be pending. They wrap engine_start(), env_acquire(),
 * materialise_start() and helper_start(), and pass on their errors. After an error, `done` is not
 * called. */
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

/* Like operation_cancel(), but leaves a job alone: its engine must have been freed already. */
void operation_fini(struct operation *self);

#endif
