/* backend: the parts of the node that requests use. node/api/ creates it, and every handler gets it
 * as its argument. */
#ifndef NODE_REQUEST_BACKEND_H
#define NODE_REQUEST_BACKEND_H

#include "node/host/host.h"
#include "node/http/problem.h"
#include "node/http/server.h"
#include "node/marks/gaps.h"
#include "node/space/space.h"
#include "proto/base/json.h"
#include "runner/intake/intake.h"
#include "runner/job/engine.h"

#include <sys/queue.h>

/* The queues of the pool. They keep a large report from delaying a document. */
enum backend_queue {
    QUEUE_DOCUMENTS, /* documents and event streams */
    QUEUE_REPORTS,   /* lists of tests and exports */
    QUEUE_FILES,     /* reads documents that are only on the disk */
    BACKEND_QUEUES
};

#define BACKEND_SLOTS 9 /* slots of the job engine for inspecting instructors' tests */

/* Descriptions of this node, for GET /nodes and GET /metrics. */
struct backend_facts {
    const char *version;
    const char *tier_text;             /* the sandbox, in words */
    const char *python;                /* "3.11.7, 3.12.1" */
    const char *installer;             /* "uv 0.14.1" */
    const char *key_file, *token_file; /* absolute paths, or NULL */
    const struct opt_list *hosts;
};

/* The sources of data that only GET /metrics reads. */
struct metrics_sources {
    const struct env_store *envs;
    const struct histogram *loop_late; /* the delays of the event loop (node/lag.h) */
    const char *data;                  /* the data folder, whose disk is measured */
    const char *sandbox;               /* the level of isolation, such as "A" or "none" */
};

/* The slots of the job engine that are reserved for the jobs of an application. */
struct app_slots {
    unsigned first, count;
    uint64_t memory_bytes; /* the limit of one job */
    bool is_unsandboxed;   /* this node runs jobs without a sandbox */
};

/* All pointers are borrowed. */
struct backend_config {
    const struct app *const *apps; /* the applications (app.h); ends with NULL */
    struct app_slots app_slots;
    struct event_base *base;
    struct pool *pool; /* with BACKEND_QUEUES queues */
    struct store *store;
    struct host *host;
    struct engine *engine; /* runs surveys, which inspect instructors' tests in a sandbox */
    const struct job_environment *bare; /* the surveys' Python, without packages */
    unsigned slot_first;                /* the first of the surveys' BACKEND_SLOTS slots */
    struct space *space;
    const struct auth *auth;
    /* Shuts the node down cleanly, at once or later from the loop. `must_verify`: MESH_VERIFY. */
    void (*leave)(void *arg, bool must_verify);
    void *leave_arg;
    const char *address; /* host:port, as advertised */
    const char *program; /* this executable, for starting --helper processes */
    struct archive_limits archive_limits;
    struct git_hosts git_hosts; /* the allowed hosts of repositories */
    uint64_t upload_max_bytes;
    unsigned cores;              /* the number of cores that unpacking may keep busy */
    struct git_networks proxies; /* proxies whose X-Forwarded-For header is trusted */
    bool registers;              /* anybody may sign up, also with a token file */
    bool is_worker;
    bool is_exposed; /* a worker that other machines reach, without --token-file or --open */
    struct backend_facts facts;
    const char *web_dir; /* replaces the built-in web pages; or NULL */
    struct metrics_sources metrics;
};

struct backend {
    struct backend_config config;
    struct http_route *routes; /* owned */
    size_t route_count;
    bool is_draining;
    bool is_closing;     /* it has stopped listening, so no request may wait for an evaluation */
    uint64_t started_ms; /* monotonic */
    uint64_t started_wall_ms;
    LIST_HEAD(, pending) pending; /* all requests that are waiting (pending.h) */

    /* The state of other folders. Each type is defined, created and freed there. */
    struct submit_jobs *submit_jobs;
    struct reports *reports;
    struct metrics_http *http;
    struct pages *pages;
    void **app_states; /* in the order of `config.apps`; see app_state() */
};

/* Returns 0 if the node can store uploads and edits, as a draining one still can. Errors:
 * ERR_UNAVAILABLE, with the reason. */
int backend_check_ready(const struct backend *self, struct err *err) ERR_CHECKED;

/* Returns 0 unless the node has just started and is still waiting for the documents of its peers. A
 * node that has given up waiting passes, although it may be stale. Errors: ERR_UNAVAILABLE
 * catching-up. */
int backend_check_caught_up(const struct backend *self, struct err *err) ERR_CHECKED;

/* The check of /readyz: both checks above, and that the node is neither draining nor "sick", that
 * is, unable to run tests until it has rebuilt its files. A sick node still serves requests.
 * Errors: ERR_UNAVAILABLE. */
int backend_check_all(const struct backend *self, struct err *err) ERR_CHECKED;

/* Returns the reasons why this node's documents may be incomplete: it is stale, or it or a peer has
 * lost data. The result borrows from the store, as store_losses() does. */
struct gap_causes backend_gap_causes(const struct backend *self);

/* Returns a random id that no document in the store has. */
uint64_t backend_draw_id(const struct backend *self);

#endif
