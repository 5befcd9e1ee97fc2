/* call: runs one script for a waiting client of POST /execute or POST /eval, on this node or on a
 * peer. Nothing is stored.
 *
 * The state machine in loadbalance/calls.h chooses the node. Calls have their own slots, so a
 * script never waits for a test suite. Use these functions only on the event loop's thread. */
#ifndef NODE_APPS_SCRIPTS_CALL_H
#define NODE_APPS_SCRIPTS_CALL_H

#include "node/apps/scripts/files.h"
#include "node/host/host.h"
#include "proto/base/histogram.h"
#include "runner/job/engine.h"

#define CALL_SCRIPT "script.py" /* the file's name, whatever the client calls it */

#define CALL_SOURCE_MAX WIRE_SOURCE_MAX
#define CALL_INPUT_MAX  WIRE_INPUT_MAX
#define CALL_WAITING    1024
#define CALL_BYTES_MAX  ((size_t)256 << 20) /* the total of all running and queued calls */

struct call;
struct call_host;

struct call_config {
    struct event_base *base; /* borrowed, as is all below */
    struct engine *engine;
    struct host *host;
    const struct job_environment *environment; /* without packages */
    unsigned slots;                            /* scripts at a time */
    unsigned slot_first;                       /* the engine's slots from here on are for calls */
    uint64_t memory_bytes;                     /* the limit of one script */
    bool is_unsandboxed;
};

/* Returns owned; copies `config`. */
struct call_host *call_host_new(const struct call_config *config);

/* The engine must have been freed, and no client may still wait. Accepts NULL. */
void call_host_free(struct call_host *self);

/* Refuses further scripts from peers. Called when the node drains. */
void call_host_close(struct call_host *self);

struct call_spec {
    struct buf source;  /* at most CALL_SOURCE_MAX */
    struct buf input;   /* for stdin; at most CALL_INPUT_MAX */
    struct buf args;    /* each ends with a zero byte; at most WIRE_ARGS_MAX */
    uint64_t submitter; /* of a client's script (node/submit/submitter.h) */
    uint32_t limit_ms;
    bool is_apart; /* return stderr separately, and the files that the script wrote */
};

/* The result is valid during the callback, which may take over the contents of its buffers. */
struct call_result {
    enum outcome outcome;
    int exit_code; /* as a shell has it: 128 + the signal */
    uint32_t took_ms;
    struct buf output;
    struct buf errors;
    struct files files;
    bool is_unsandboxed; /* the node that ran it has no sandbox */
};

/* Called once, from the event loop; the call is no longer valid. If a fault of the mesh kept the
 * script from running, `result` is NULL and `err` says why. */
typedef void call_done_fn(void *arg, const struct err *err, struct call_result *result);

/* Runs a script, perhaps later. Takes the buffers out of `spec`. Returns borrowed, valid until
 * `done`; NULL on error.
 * Errors: ERR_BUSY "busy-calls". */
struct call *call_start(struct call_host *self, struct call_spec *spec, call_done_fn *done,
                        void *arg, struct err *err);

/* Cancels a call whose client has left. `done` is not called, and `call` becomes invalid. */
void call_drop(struct call *call);

struct call_stats {
    uint64_t outcomes[OUTCOME_COUNT]; /* of the scripts that ran here, also for peers */
    struct histogram took;
    unsigned slots, running, waiting;
};
struct call_stats call_host_stats(const struct call_host *self);

#endif
