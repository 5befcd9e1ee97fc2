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

#define BACKEND_SLOTS 8 /* of the engine */

/* For GET /nodes. */
struct backend_facts {
    const char *version;
    const char *tier_text; /* the sandbox, in words */
    const char *python;    /* "3.11.7, 3.12.1" */
    const char *installer; /* "uv 0.13.9" */
};

/* For GET /metrics. */
struct metrics_sources {
    const struct env_store *envs;
    const struct histogram *loop_late; /* lag.h */
    const char *data;                  /* the folder whose disk matters */
    const char *sandbox;               /* its tier: "A", "none" */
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
    struct engine *engine; /* for surveys (node/submit/survey.h), as are the next two */
    const struct job_environment *bare; /* the interpreter without packages */
    unsigned slot_first;                /* of BACKEND_SLOTS */
    struct space *space;
    const struct auth *auth;
    void (*leave)(void *arg); /* ends the node in order, from the loop or from within the call */
    void *leave_arg;
    const char *address; /* host:port, as advertised */
    const char *program; /* for --helper */
    struct archive_limits archive_limits;
    struct git_hosts git_hosts; /* the allowed hosts of repositories */
    uint64_t upload_max_bytes;
    unsigned cores;              /* that unpacking may keep busy */
    struct git_networks proxies; /* whose X-Forwarded-For counts */
    bool registers;              /* anybody may sign up, also with a token file */
    bool allow_single;           /* accept work with one copy although other nodes were known */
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
    uint64_t started_ms; /* monotonic */
    uint64_t started_wall_ms;
    LIST_HEAD(, pending) pending; /* pending.h */

    /* The state of other folders. Each type is defined, created and freed there. */
    struct submit_jobs *submit_jobs;
    struct reports *reports;
    struct metrics_http *http;
    struct pages *pages;
    void **app_states; /* in the order of `config.apps`; see app_state() */
};

/* Returns 0 if the node accepts work. Errors: ERR_UNAVAILABLE, with the reason. */
int backend_check_ready(const struct backend *self, struct err *err) ERR_CHECKED;

/* Returns 0 if the node may respond from its documents, though perhaps as a stale node. Errors:
 * ERR_UNAVAILABLE catching-up. */
int backend_check_caught_up(const struct backend *self, struct err *err) ERR_CHECKED;

/* Returns 0 if /readyz is to pass. A sick node fails it, but still serves requests. Errors: those
 * of the two above; ERR_UNAVAILABLE sick. */
int backend_check_all(const struct backend *self, struct err *err) ERR_CHECKED;

/* The result borrows from the store, as store_losses() does. */
struct gap_causes backend_gap_causes(const struct backend *self);

/* Returns a random id that no document in the store has. */
uint64_t backend_draw_id(const struct backend *self);

#endif
