/* Adapts the callbacks of jobs, environments, unpacking (materialise) and helper processes to the
 * one callback of struct operation. Each adapter clears its handle first, because `done` may start
 * the next operation. */
#include "node/prepare/operation.h"

#include "proto/base/mem.h"

#include <assert.h>

bool operation_is_pending(const struct operation *self)
{
    return self->job || self->ticket || self->materialise || self->helper;
}

static void on_job(void *arg, struct job *job, struct job_result *result)
{
    struct operation *self = arg;
    assert(self->job == job);
    self->job = NULL;
    self->done(self->arg, &(struct operation_end){.job = result});
}

int operation_start_job(struct operation *self, struct engine *engine, const struct job_spec *spec,
                        struct err *err)
{
    static const struct job_callbacks callbacks = {.done = on_job};
    assert(!operation_is_pending(self));
    self->job = engine_start(engine, spec, &callbacks, self, err);
    return self->job ? 0 : (int)err->code;
}

static void on_env(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct operation *self = arg;
    assert(self->ticket);
    assert(!env != !failure);
    self->ticket = NULL;
    self->done(self->arg, &(struct operation_end){.env = env, .env_failure = failure});
}

void operation_acquire(struct operation *self, struct env_store *envs,
                       const struct env_request *request)
{
    assert(!operation_is_pending(self));
    self->ticket = env_acquire(envs, request, on_env, self);
}

static void on_tree(void *arg, const struct err *err)
{
    struct operation *self = arg;
    assert(self->materialise);
    self->materialise = NULL;
    self->done(self->arg, &(struct operation_end){.helper_error = err});
}

int operation_unpack(struct operation *self, struct event_base *base,
                     const struct materialise_spec *spec, struct err *err)
{
    assert(!operation_is_pending(self));
    self->materialise = materialise_start(base, spec, on_tree, self, err);
    return self->materialise ? 0 : (int)err->code;
}

static void on_helper(void *arg, int rc, const struct buf *out, const struct err *err)
{
    (void)out;
    struct operation *self = arg;
    assert(self->helper);
    self->helper = NULL;
    self->done(self->arg, &(struct operation_end){.helper_error = rc ? err : NULL});
}

int operation_start_helper(struct operation *self, struct event_base *base,
                           const struct helper_spec *spec, struct err *err)
{
    assert(!operation_is_pending(self));
    self->helper = helper_start(base, spec, on_helper, self, err);
    return self->helper ? 0 : (int)err->code;
}

void operation_cancel(struct operation *self)
{
    if (self->job)
        job_cancel(self->job);
    else
        operation_fini(self);
}

void operation_fini(struct operation *self)
{
    if (self->materialise)
        materialise_cancel(steal_ptr(&self->materialise));
    if (self->helper)
        helper_drop(steal_ptr(&self->helper));
    if (self->ticket)
        env_cancel(steal_ptr(&self->ticket));
}
