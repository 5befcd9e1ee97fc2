/* pool: threads beside the event loop. The loop submits a job to a queue, the queue's thread runs
 * it, and the loop gets it back:
 *
 *     loop                               thread of the queue
 *     pool_submit()  -----queue----->    step(), step(), ...
 *     done()         <--- eventfd ---
 *
 * Each queue has one thread, so data that only the jobs of one queue touch needs no lock. A long
 * job runs in slices, and the other jobs of its queue run between them. */
#ifndef NODE_POOL_H
#define NODE_POOL_H

#include "proto/base/err.h"

#include <stdatomic.h>
#include <stddef.h>

struct event_base;
struct pool;

/* The caller embeds this struct in the job's data, and sets `step` and `done`. */
struct pool_job {
    struct pool_job *next;               /* in its list */
    bool (*step)(struct pool_job *self); /* in the thread: runs a slice; true if more are needed */
    void (*done)(struct pool_job *self); /* on the loop; owns the job again */
    atomic_bool is_cancelled;            /* private */
};

struct pool_jobs {
    struct pool_job *first;
    struct pool_job **end; /* the link to which the next job is appended */
};

void pool_jobs_add(struct pool_jobs *self, struct pool_job *job);

/* Removes the first job. The list must not be empty. */
struct pool_job *pool_jobs_take(struct pool_jobs *self);

struct pool_spec {
    unsigned queues; /* at least 1 */
    /* Replaces step() for jobs that run in batches; may be NULL. In the thread: moves at least one
     * job from `waiting`, which is not empty, to `finished`. */
    void (*run)(void *arg, struct pool_jobs *waiting, struct pool_jobs *finished);
    void *arg;
    size_t done_at_once; /* calls of done() before other events of the loop run; 0: all */
};

/* Starts the threads. Returns owned. Errors: ERR_UNAVAILABLE. */
struct pool *pool_start(struct event_base *base, const struct pool_spec *spec, struct err *err);

/* Borrows the job until its done(). `queue` is below pool_spec.queues. */
void pool_submit(struct pool *self, unsigned queue, struct pool_job *job);

/* Prevents further slices of a submitted job from starting. Its done() is still called. */
void pool_cancel(struct pool_job *job);

/* The number of submitted jobs whose done() has not been called. */
size_t pool_outstanding(const struct pool *self);

/* Blocks until all jobs are done, including those that a done() submits. */
void pool_flush(struct pool *self);

/* Waits for all jobs with pool_flush(), ends the threads and frees the pool. Accepts NULL. */
void pool_stop(struct pool *self_owned);

#endif
