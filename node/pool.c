/* pool: one mutex guards the queues and the list of finished jobs. A thread moves its waiting jobs
 * to a private list, and runs them without the lock. After each slice it picks up new jobs and
 * publishes finished ones. An eventfd then wakes the event loop, which calls their done(). */
#include "node/pool.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <event2/event.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct queue {
    struct pool *pool;
    pthread_t thread;
    pthread_cond_t wake;
    struct pool_jobs waiting; /* under the pool's mutex */
};

struct pool {
    struct pool_spec spec;
    struct queue *queues;
    unsigned started; /* queues that have a thread */
    pthread_mutex_t mutex;
    struct pool_jobs finished; /* under the mutex, as is the next field */
    bool is_stopping;
    size_t outstanding; /* used by the loop only */
    struct event *event;
    int eventfd;
};

static void list_init(struct pool_jobs *self) { *self = (struct pool_jobs){.end = &self->first}; }

void pool_jobs_add(struct pool_jobs *self, struct pool_job *job)
{
    job->next = NULL;
    *self->end = job;
    self->end = &job->next;
}

struct pool_job *pool_jobs_take(struct pool_jobs *self)
{
    struct pool_job *first = self->first;
    assert(first);
    self->first = first->next;
    if (!self->first)
        self->end = &self->first;
    return first;
}

/* Appends all of `from`, and empties it. */
static void list_move(struct pool_jobs *self, struct pool_jobs *from)
{
    if (!from->first)
        return;
    *self->end = from->first;
    self->end = from->end;
    list_init(from);
}

static void wake_loop(const struct pool *self)
{
    uint64_t one = 1;
    while (write(self->eventfd, &one, sizeof one) < 0 && errno == EINTR)
        ;
}

/* ---- in a thread ----------------------------------------------------------------------------- */

/* A job that needs another slice goes to the end of the queue. */
static void run_slice(void *unused, struct pool_jobs *waiting, struct pool_jobs *finished)
{
    (void)unused;
    struct pool_job *job = pool_jobs_take(waiting);
    pool_jobs_add(!job->is_cancelled && job->step(job) ? waiting : finished, job);
}

static void *serve_queue(void *arg)
{
    struct queue *queue = arg;
    struct pool *self = queue->pool;
    struct pool_jobs taken;
    struct pool_jobs finished;
    list_init(&taken);
    list_init(&finished);
    pthread_mutex_lock(&self->mutex);
    for (;;) {
        list_move(&taken, &queue->waiting);
        if (!taken.first && self->is_stopping)
            break;
        if (!taken.first) {
            pthread_cond_wait(&queue->wake, &self->mutex);
            continue;
        }
        pthread_mutex_unlock(&self->mutex);
        self->spec.run(self->spec.arg, &taken, &finished);
        pthread_mutex_lock(&self->mutex);
        if (finished.first)
            wake_loop(self);
        list_move(&self->finished, &finished);
    }
    pthread_mutex_unlock(&self->mutex);
    return NULL;
}

/* ---- on the loop ----------------------------------------------------------------------------- */

static struct pool_job *take_finished(struct pool *self)
{
    pthread_mutex_lock(&self->mutex);
    struct pool_job *job = self->finished.first ? pool_jobs_take(&self->finished) : NULL;
    pthread_mutex_unlock(&self->mutex);
    return job;
}

static void return_jobs(struct pool *self)
{
    uint64_t count;
    (void)!read(self->eventfd, &count, sizeof count); /* pool_flush() may have read it */
    size_t left = self->spec.done_at_once ? self->spec.done_at_once : SIZE_MAX;
    for (struct pool_job *job; left > 0 && (job = take_finished(self)); left--) {
        assert(self->outstanding > 0);
        self->outstanding--;
        job->done(job);
    }
    if (left == 0)
        wake_loop(self); /* more finished jobs may be waiting */
}

static void on_finished(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    return_jobs(arg);
}

/* Starts the threads with all signals blocked, because only the event loop's thread may receive
 * signals. Returns false and sets errno if a thread cannot be created. */
static bool start_threads(struct pool *self)
{
    sigset_t all, before;
    int rc = 0;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    while (rc == 0 && self->started < self->spec.queues) {
        struct queue *queue = &self->queues[self->started];
        rc = pthread_create(&queue->thread, NULL, serve_queue, queue);
        self->started += rc == 0;
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = rc;
    return rc == 0;
}

struct pool *pool_start(struct event_base *base, const struct pool_spec *spec, struct err *err)
{
    assert(spec->queues > 0);
    struct pool *self = mem_new(sizeof *self);
    self->spec = *spec;
    self->spec.run = spec->run ? spec->run : run_slice;
    self->queues = mem_new_array(spec->queues, sizeof *self->queues);
    for (unsigned i = 0; i < spec->queues; i++) {
        self->queues[i].pool = self;
        pthread_cond_init(&self->queues[i].wake, NULL);
        list_init(&self->queues[i].waiting);
    }
    list_init(&self->finished);
    pthread_mutex_init(&self->mutex, NULL);
    self->eventfd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (self->eventfd >= 0)
        self->event = event_new(base, self->eventfd, EV_READ | EV_PERSIST, on_finished, self);
    if (self->event && event_add(self->event, NULL) == 0 && start_threads(self))
        return self;
    err_set(err, ERR_UNAVAILABLE, "start a thread beside the event loop: %m");
    pool_stop(self);
    return NULL;
}

void pool_submit(struct pool *self, unsigned queue, struct pool_job *job)
{
    assert(queue < self->spec.queues && job->done);
    job->is_cancelled = false;
    self->outstanding++;
    pthread_mutex_lock(&self->mutex);
    assert(!self->is_stopping);
    pool_jobs_add(&self->queues[queue].waiting, job);
    pthread_cond_signal(&self->queues[queue].wake);
    pthread_mutex_unlock(&self->mutex);
}

void pool_cancel(struct pool_job *job) { job->is_cancelled = true; }

size_t pool_outstanding(const struct pool *self) { return self->outstanding; }

void pool_flush(struct pool *self)
{
    while (self->outstanding > 0) {
        struct pollfd ready = {.fd = self->eventfd, .events = POLLIN};
        (void)poll(&ready, 1, -1);
        return_jobs(self);
    }
}

void pool_stop(struct pool *self)
{
    if (!self)
        return;
    pool_flush(self);
    pthread_mutex_lock(&self->mutex);
    self->is_stopping = true;
    for (unsigned i = 0; i < self->started; i++)
        pthread_cond_signal(&self->queues[i].wake);
    pthread_mutex_unlock(&self->mutex);
    for (unsigned i = 0; i < self->started; i++)
        pthread_join(self->queues[i].thread, NULL);
    for (unsigned i = 0; i < self->spec.queues; i++)
        pthread_cond_destroy(&self->queues[i].wake);
    if (self->event)
        event_free(self->event);
    mem_close_at(&self->eventfd);
    pthread_mutex_destroy(&self->mutex);
    free(self->queues);
    free(self);
}
