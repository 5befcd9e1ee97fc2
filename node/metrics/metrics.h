/* metrics: GET /metrics, through which operators monitor a node with Prometheus.
 *
 * Each component keeps its own statistics (executor_stats(), store_stats(), …), and this folder
 * reads them on request. Only HTTP responses are counted here. No label contains a user's name or
 * id: the possible values come from tables in the source code. */
#ifndef NODE_METRICS_METRICS_H
#define NODE_METRICS_METRICS_H

#include "node/http/server.h"
#include "node/metrics/exposition.h"

struct backend;

/* ---- counting HTTP responses ----------------------------------------------------------------- */

#define METRICS_CLASSES 6 /* status codes are grouped by their first digit */

struct metrics_route {
    uint64_t answers[METRICS_CLASSES];
    struct histogram took;
};

struct metrics_http {
    struct metrics_route *routes; /* one for each route, and a last one for unmatched requests */
    uint64_t *problems;           /* error responses, indexed like problem_at() */
    uint64_t *refused;            /* refused uploads, indexed like problem_at() */
    uint64_t bytes_in, bytes_out;
};

/* Creates and frees `backend->http`. */
void metrics_open(struct backend *backend);
void metrics_close(struct backend *backend);

/* Counts a completed response. The HTTP server calls it as its http_answered_fn. */
void metrics_answered(const struct http_answered *what, void *backend);

/* ---- groups of metrics, each written by a file of its own ------------------------------------ */

void metrics_put_http(struct exposition *out, const struct backend *backend,
                      const struct http_server *server);
void metrics_put_work(struct exposition *out, const struct backend *backend);
void metrics_put_mesh(struct exposition *out, const struct backend *backend);
void metrics_put_process(struct exposition *out, const struct backend *backend);

/* Handles GET /metrics. `arg` is the backend. */
void metrics_show(struct http_exchange *x, void *arg);

#endif
