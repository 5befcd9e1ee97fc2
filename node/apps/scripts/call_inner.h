/* call_inner: the types and functions that the files behind call.h share. */
#ifndef NODE_APPS_SCRIPTS_CALL_INNER_H
#define NODE_APPS_SCRIPTS_CALL_INNER_H

#include "loadbalance/calls.h"
#include "node/apps/scripts/call.h"

struct event;

struct call {
    struct call_host *host;
    struct call *next;
    uint64_t id;
    uint64_t peer; /* the peer that sent the call with the request id `rid`; 0: a local client */
    uint32_t rid;
    uint64_t sent_to; /* the peer that it was sent to, and that has not answered */
    struct buf source;
    struct buf input;
    struct buf args;
    const char **arg_list; /* into `args` */
    size_t arg_count;
    uint32_t limit_ms;
    bool is_apart;
    bool is_abandoned; /* the call is cancelled, but its job has yet to end */
    /* The event that the scheduler has yet to get: CALLS_RETURNED if the call could not be sent,
     * CALLS_ENDED if it could not be started, or 0. */
    enum calls_event_kind deferred_event;
    struct job_script script;
    struct job *job;
    call_done_fn *done;
    void *arg;
};

struct call_host {
    struct call_config config;
    struct calls calls; /* the scheduler, which decides where each call runs */
    struct call *list;
    uint64_t last_id;
    size_t bytes; /* of all scripts and their input */
    struct event *timer;
    struct event *deferred; /* delivers the deferred events of calls */
    bool is_closed;
    struct call_stats stats;
};

/* ---- call.c ---------------------------------------------------------------------------------- */

struct call *call_new(struct call_host *host, struct call_spec *spec);
struct call *call_find(const struct call_host *host, uint64_t id);
void call_free(struct call *self);

/* Gives an event to the scheduler, and applies the effects. This may free calls. */
void call_step(struct call_host *host, struct calls_event event);

/* Frees the call, and invokes its callback unless the call was abandoned. */
void call_complete(struct call *self, const struct err *err, struct call_result *result);

/* ---- call_peers.c ---------------------------------------------------------------------------- */

/* Returns the peers that accept calls, as an owned array. */
struct calls_peer *call_list_peers(const struct call_host *host, size_t *count);

/* Sends a script to a peer. Returns false when it cannot be sent now. */
bool call_send(struct call *self, uint64_t peer);

/* Asks a peer to cancel the call `id`. */
void call_send_cancel(const struct call_host *host, uint64_t id, uint64_t peer);

/* Answers a peer; `result` is for WIRE_RETURN_DONE. */
void call_return(const struct call *self, enum wire_how_returned how,
                 const struct call_result *result);

/* ---- call_receive.c -------------------------------------------------------------------------- */

/* The handlers for messages of peers. app.c registers them, with the call_host as argument. */
extern const struct host_talk call_talk;

#endif
