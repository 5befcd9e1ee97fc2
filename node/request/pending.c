/* pending: each waiting request has one timer, which ends a sleep or limits a fetch of blobs. While
 * a pool thread works for a request, the HTTP exchange is held: a disconnect only cancels the job,
 * and the state is freed when the job has returned to the event loop. */
#include "node/request/pending.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <event2/event.h>

#define FETCH_AT_ONCE    4
#define FETCH_TIMEOUT_MS 5000

static void on_gone(void *arg)
{
    struct pending *self = arg;
    self->request.x = NULL;
    if (self->kind->on_gone)
        self->kind->on_gone(self);
    else
        pending_end(self);
}

void *pending_new(const struct request *request, const struct pending_kind *kind, size_t size)
{
    assert(request->x && size >= sizeof(struct pending));
    struct pending *self = mem_new(size);
    self->request = *request;
    self->kind = kind;
    self->blob_fd = ERR_NOT_FOUND;
    LIST_INSERT_HEAD(&request->backend->pending, self, links);
    http_on_gone(request->x, on_gone, self);
    return self;
}

struct request pending_end(struct pending *self)
{
    assert(!self->step);
    struct request request = self->request;
    LIST_REMOVE(self, links);
    host_forget(request.backend->config.host, self);
    if (request.x)
        http_on_gone(request.x, NULL, NULL);
    if (self->timer)
        event_free(self->timer);
    if (self->kind->fini)
        self->kind->fini(self);
    mem_close_at(&self->blob_fd);
    free(self->fetch.blobs);
    free(self);
    return request;
}

void *pending_next(const struct backend *backend, const struct pending_kind *kind,
                   const void *after)
{
    const struct pending *last = after;
    struct pending *at = last ? LIST_NEXT(last, links) : LIST_FIRST(&backend->pending);
    while (at && at->kind != kind)
        at = LIST_NEXT(at, links);
    return at;
}

void pending_end_all(struct backend *backend)
{
    for (struct pending *at = LIST_FIRST(&backend->pending), *next; at; at = next) {
        next = LIST_NEXT(at, links);
        assert(!at->request.x);
        pending_end(at);
    }
}

/* ---- timers and blobs ------------------------------------------------------------------------ */

static void resume_request(struct pending *self)
{
    event_del(self->timer);
    if (self->fetch.blobs) {
        host_forget(self->request.backend->config.host, self);
        mem_free_at(&self->fetch.blobs);
    }
    self->then(self);
}

/* Returns whether the blob to open is on this node already. The timeout is then extended: it is
 * meant for peers, and verifying a large local file may take longer. */
static bool is_opening_here(const struct pending *self)
{
    const struct pending_blob *blob = self->fetch.blobs;
    return blob && self->fetch.access == BLOB_USE &&
           store_has_blob(self->request.backend->config.store, &blob->hash, blob->ext);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct pending *self = arg;
    if (is_opening_here(self))
        pending_sleep(self, FETCH_TIMEOUT_MS, self->then);
    else
        resume_request(self);
}

void pending_sleep(struct pending *self, uint64_t ms, pending_fn *then)
{
    if (!self->timer)
        self->timer = evtimer_new(self->request.backend->config.base, on_timer, self);
    assert(then && !self->step && !evtimer_pending(self->timer, NULL));
    self->then = then;
    event_add(self->timer, &(struct timeval){.tv_sec = (time_t)(ms / 1000),
                                             .tv_usec = (suseconds_t)(ms % 1000 * 1000)});
}

static blob_check_fn on_blob;

static void fetch_more(struct pending *self)
{
    while (self->fetch.begun < self->fetch.count && self->fetch.active < FETCH_AT_ONCE) {
        const struct pending_blob *blob = &self->fetch.blobs[self->fetch.begun++];
        self->fetch.active++;
        host_blob(self->request.backend->config.host,
                  &(struct host_wanted){self->fetch.eval, blob->node, &blob->hash, blob->ext,
                                        self->fetch.access},
                  on_blob, self);
    }
}

static void on_blob(void *arg, struct blob_checked *result)
{
    struct pending *self = arg;
    if (self->fetch.access == BLOB_USE) {
        self->blob_fd = result->err.code ? result->err.code : steal_fd(&result->fd);
        self->blob_bytes = result->bytes;
    }
    self->fetch.active--;
    fetch_more(self);
    if (self->fetch.active == 0)
        resume_request(self);
}

static void start_fetch(struct pending *self, uint64_t eval, const struct pending_blob *blobs,
                        size_t count, pending_fn *then)
{
    assert(count > 0);
    pending_sleep(self, FETCH_TIMEOUT_MS, then);
    self->fetch.eval = eval;
    self->fetch.blobs = mem_dup(blobs, count * sizeof *blobs);
    self->fetch.count = count;
    self->fetch.begun = self->fetch.active = 0;
    fetch_more(self);
}

void pending_get_blobs(struct pending *self, uint64_t eval, const struct pending_blob *blobs,
                       size_t count, pending_fn *then)
{
    self->fetch.access = BLOB_INSPECT;
    start_fetch(self, eval, blobs, count, then);
}

void pending_open_blob(struct pending *self, uint64_t eval, const struct pending_blob *blob,
                       pending_fn *then)
{
    assert(self->blob_fd < 0);
    self->blob_fd = ERR_NOT_FOUND;
    self->fetch.access = BLOB_USE;
    start_fetch(self, eval, blob, 1, then);
}

int pending_blob_error(const struct pending_blob *blob, int rc, const char *reason,
                       const char *message, struct err *err)
{
    char hex[HASH_HEX];
    hash_hex(&blob->hash, hex);
    if (rc == ERR_UNAVAILABLE)
        return err_set(err, ERR_UNAVAILABLE, "this node cannot read %s.%s now", hex, blob->ext);
    return err_refuse(err, ERR_NOT_FOUND, reason, "%s (%s.%s)", message, hex, blob->ext);
}

/* ---- work in the pool ------------------------------------------------------------------------ */

static struct pending *pending_of(struct pool_job *job)
{
    return (struct pending *)(void *)((char *)job - offsetof(struct pending, job));
}

static bool run_step(struct pool_job *job)
{
    struct pending *self = pending_of(job);
    return self->step(self);
}

static void cancel_work(void *arg) { pool_cancel(&((struct pending *)arg)->job); }

static void on_worked(struct pool_job *job)
{
    struct pending *self = pending_of(job);
    self->step = NULL;
    if (http_release(self->request.x)) {
        assert(self->then);
        http_on_gone(self->request.x, on_gone, self);
        self->then(self);
    } else {
        self->request.x = NULL;
        pending_end(self);
    }
}

void pending_work(struct pending *self, enum backend_queue queue, bool (*step)(struct pending *),
                  pending_fn *then)
{
    assert(self->request.x && !self->kind->on_gone && !self->step && !self->fetch.blobs);
    self->step = step;
    self->then = then;
    self->job.step = run_step;
    self->job.done = on_worked;
    http_hold(self->request.x, cancel_work, self);
    pool_submit(self->request.backend->config.pool, queue, &self->job);
}
