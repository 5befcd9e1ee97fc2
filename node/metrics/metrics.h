/* metrics: GET /metrics, what operators watch a node by, in Prometheus's text.
 *
 * Numbers are kept by whoever does the work (executor_stats(), store_stats(), …) and only read
 * here, when somebody asks. No label holds a name or an id of a user's: each set of values is a
 * table in our sources. docs/operators/monitoring.md says what a bad value means. */
#ifndef NODE_METRICS_METRICS_H
#define NODE_METRICS_METRICS_H

#include "node/http/server.h"
#include "node/metrics/exposition.h"

struct backend;

/* ---- what is counted of answers -------------------------------------------------------------- */

#define METRICS_CLASSES 6 /* of a status, by its first digit */

struct metrics_route {
    uint64_t answers[METRICS_CLASSES];
    struct histogram took;
};

struct metrics_http {
    struct metrics_route *routes; /* as the route table; the last is for what fits none */
    uint64_t *problems;           /* as problem_at() */
    uint64_t *refused;            /* uploads, likewise */
    uint64_t bytes_in, bytes_out;
};

/* Creates and frees `backend->http`. */
void metrics_open(struct backend *backend);
void metrics_close(struct backend *backend);

/* An http_answered_fn whose arg is the backend. */
void metrics_answered(const struct http_answered *what, void *backend);

/* ---- what is told, a file each --------------------------------------------------------------- */

void metrics_put_http(struct exposition *out, const struct backend *backend,
                      const struct http_server *server);
void metrics_put_work(struct exposition *out, const struct backend *backend);
void metrics_put_mesh(struct exposition *out, const struct backend *backend);
void metrics_put_process(struct exposition *out, const struct backend *backend);

/* The route. */
void metrics_show(struct http_exchange *x, void *arg);

#endif
