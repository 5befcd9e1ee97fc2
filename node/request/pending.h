/* pending: a request that waits for a timer, the mesh, the disk or a thread of the pool.
 *
 * A handler embeds `struct pending` as the first field of its state, and passes that as the `arg`
 * of its calls of node/host/host.h. pending_end() withdraws these calls, so no callback can reach
 * freed memory. Unless its kind says otherwise, a request ends when its client leaves. */
#ifndef NODE_REQUEST_PENDING_H
#define NODE_REQUEST_PENDING_H

#include "node/pool.h"
#include "node/request/request.h"

struct pending;

typedef void pending_fn(struct pending *self);

/* The callbacks of one kind of request. Instances are static, and their address identifies the
 * kind. */
struct pending_kind {
    pending_fn *fini; /* frees the state's fields, on the loop; may be NULL */
    /* Called instead of pending_end() when the client has left, with `request.x` NULL; may be NULL.
     * Such a kind cannot use pending_work(). */
    pending_fn *on_gone;
};

/* A blob that a response needs. */
struct pending_blob {
    struct hash hash;
    const char *ext; /* the blob's file extension; static */
    uint64_t node;   /* the node that created the blob, or 0 if unknown */
};

struct pending {
    struct request request;
    int blob_fd; /* after pending_open_blob(): owned, or an error of host_blob() */
    uint64_t blob_bytes;

    /* private */
    const struct pending_kind *kind;
    LIST_ENTRY(pending) links;
    pending_fn *then;
    struct event *timer;
    struct pool_job job;
    bool (*step)(struct pending *self);
    struct {
        uint64_t eval;
        struct pending_blob *blobs;
        size_t count, begun, active;
        enum blob_access access;
    } fetch;
};

/* Allocates a zeroed state of `size` bytes that begins with a `struct pending`. The backend owns it
 * until pending_end(). */
void *pending_new(const struct request *request, const struct pending_kind *kind, size_t size);

/* Frees the state, and returns the request, to which the caller responds if `x` is not NULL. Must
 * not be called while pending_work() is in progress. */
struct request pending_end(struct pending *self_owned);

/* Returns the request of a kind that follows `after`, or the first one for NULL; NULL at the end.
 */
void *pending_next(const struct backend *backend, const struct pending_kind *kind,
                   const void *after);

/* Ends all requests without a response. The server and the pool must have stopped. */
void pending_end_all(struct backend *backend);

/* The next four wait for something, and call `then` from the loop. Only one of them may be in
 * progress at a time. */

void pending_sleep(struct pending *self, uint64_t ms, pending_fn *then);

/* Calls `step` in a thread of the pool until it returns false. `step` may read the exchange and
 * respond, but not with a file or a stream; the request then ends by itself. Otherwise `then`
 * follows, which may be NULL if `step` always responds. If the client leaves, no further `step` is
 * called. */
void pending_work(struct pending *self, enum backend_queue queue, bool (*step)(struct pending *),
                  pending_fn *then);

/* Verifies blobs of the evaluation `eval`, and fetches the missing and damaged ones, for at most 5
 * s. The caller checks which have arrived. Copies `blobs`; `count` is not 0. */
void pending_get_blobs(struct pending *self, uint64_t eval, const struct pending_blob *blobs,
                       size_t count, pending_fn *then);

/* Like pending_get_blobs() for one blob, which is also opened as `blob_fd`. `blob_fd` must not be
 * open already. */
void pending_open_blob(struct pending *self, uint64_t eval, const struct pending_blob *blob,
                       pending_fn *then);

/* Fills `err` for a client after opening a blob has failed with `rc`, and returns its code. The
 * text names the file. `reason` (static) and `message` apply if the blob is missing or damaged. */
int pending_blob_error(const struct pending_blob *blob, int rc, const char *reason,
                       const char *message, struct err *err);

#endif
