/* metrics_http: counts HTTP responses as they complete, and writes these counts for GET /metrics:
 * requests by route, and errors and refused uploads by reason. */
#include "node/metrics/metrics.h"
#include "node/request/backend.h"
#include "node/submit/submit_job.h"
#include "node/submit/upload.h"

#include "proto/base/mem.h"

#include <string.h>

static size_t count_problems(void)
{
    size_t count = 0;
    while (problem_at(count))
        count++;
    return count;
}

void metrics_open(struct backend *backend)
{
    struct metrics_http *self = backend->http = mem_new(sizeof *self);
    size_t route_count = backend->route_count;
    size_t problems = count_problems();
    *self = (struct metrics_http){.routes = mem_new_array(route_count + 1, sizeof *self->routes),
                                  .problems = mem_new_array(problems, sizeof *self->problems),
                                  .refused = mem_new_array(problems, sizeof *self->refused)};
    for (size_t i = 0; i <= route_count; i++)
        self->routes[i].took = HISTOGRAM_SHORT;
}

void metrics_close(struct backend *backend)
{
    struct metrics_http *self = backend->http;
    free(self->routes);
    free(self->problems);
    free(self->refused);
    free(self);
}

/* ---- counting -------------------------------------------------------------------------------- */

/* Returns the index of a route in the table, or `route_count` if none matches. HEAD counts as
 * GET. */
static size_t find_route(const struct backend *backend, const char *method, const char *pattern)
{
    const char *wanted = strcmp(method, "HEAD") == 0 ? "GET" : method;
    size_t at = 0;
    while (at < backend->route_count &&
           (!pattern || strcmp(backend->routes[at].pattern, pattern) != 0 ||
            strcmp(backend->routes[at].method, wanted) != 0))
        at++;
    return at;
}

void metrics_answered(const struct http_answered *response, void *arg)
{
    struct backend *backend = arg;
    struct metrics_http *self = backend->http;
    size_t at = find_route(backend, response->method, response->pattern);
    int class = response->status / 100;
    self->routes[at].answers[class > 0 && class < METRICS_CLASSES ? class : 0]++;
    histogram_add(&self->routes[at].took, response->took_us);
    self->bytes_in += response->bytes_in;
    self->bytes_out += response->bytes_out;
    if (!response->problem)
        return;
    size_t row = (size_t)(response->problem - problem_at(0));
    self->problems[row]++;
    self->refused[row] += at < backend->route_count && backend->routes[at].handler == upload_handle;
}

/* ---- writing the metrics --------------------------------------------------------------------- */

static const char *route_of(const struct backend *backend, size_t at)
{
    return at < backend->route_count ? backend->routes[at].pattern : "other";
}

static const char *method_of(const struct backend *backend, size_t at)
{
    return at < backend->route_count ? backend->routes[at].method : "other";
}

static void put_requests(struct exposition *out, const struct backend *backend)
{
    static const char *const classes[METRICS_CLASSES] = {"other", "1xx", "2xx",
                                                         "3xx",   "4xx", "5xx"};
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_http_requests_total",
                      "Complete responses, by route and class of the status.");
    for (size_t at = 0; at <= backend->route_count; at++)
        for (size_t class = 2; class < METRICS_CLASSES; class ++)
            exposition_uint(out,
                            &(struct exposition_labels){{{"method", method_of(backend, at)},
                                                         {"route", route_of(backend, at)},
                                                         {"status", classes[class]}}},
                            backend->http->routes[at].answers[class]);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_http_request_duration_seconds",
                      "Time from the first byte of a request to the last byte of its response, "
                      "including ?wait= and the upload; only routes that were used.");
    for (size_t at = 0; at <= backend->route_count; at++)
        if (histogram_count(&backend->http->routes[at].took))
            exposition_histogram(out,
                                 &(struct exposition_labels){{{"method", method_of(backend, at)},
                                                              {"route", route_of(backend, at)}}},
                                 &backend->http->routes[at].took);
}

static void put_reasons(struct exposition *out, const char *name, const char *help,
                        const uint64_t *counts)
{
    const struct problem *row;
    exposition_family(out, EXPOSITION_COUNTER, name, help);
    for (size_t i = 0; (row = problem_at(i)); i++)
        if (counts[i])
            exposition_uint(out, EXPOSITION_LABEL("reason", row->code), counts[i]);
}

static uint64_t count_accepted_uploads(const struct backend *backend)
{
    uint64_t count = 0;
    for (size_t at = 0; at < backend->route_count; at++)
        if (backend->routes[at].handler == upload_handle)
            count += backend->http->routes[at].answers[2];
    return count;
}

void metrics_put_http(struct exposition *out, const struct backend *backend,
                      const struct http_server *server)
{
    struct http_server_stats stats = http_server_stats(server);
    put_requests(out, backend);
    exposition_counter(out, "testmesh_http_received_bytes_total", "Bytes of answered requests.",
                       backend->http->bytes_in);
    exposition_counter(out, "testmesh_http_sent_bytes_total", "Bytes of responses.",
                       backend->http->bytes_out);
    put_reasons(out, "testmesh_http_problems_total",
                "Refused and failed requests, by the code of the problem.",
                backend->http->problems);
    put_reasons(out, "testmesh_uploads_refused_total", "Refused evaluations, by reason.",
                backend->http->refused);
    exposition_counter(out, "testmesh_uploads_accepted_total",
                       "Accepted evaluations, including repeated requests.",
                       count_accepted_uploads(backend));
    exposition_gauge(out, "testmesh_uploads_in_progress",
                     "Uploads that are being received, unpacked or stored.",
                     submit_jobs_count(backend));
    exposition_gauge(out, "testmesh_http_connections", "Clients' connections.",
                     (double)stats.connections);
    exposition_counter(out, "testmesh_http_connections_total", "Connections of clients.",
                       stats.accepted);
    exposition_counter(out, "testmesh_http_connections_evicted_total",
                       "Idle connections that were closed to make room for new ones.",
                       stats.evicted);
}
