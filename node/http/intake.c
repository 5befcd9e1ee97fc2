/* A request on its way in: judged when its head is there, so that a refusal comes before the body;
 * then the body; then the handler. */
#include "node/http/conn.h"

#include "node/http/guard.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <event2/buffer.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#define GATE_RETRY_MS 25

void intake_refuse(struct conn *conn, const struct err *err)
{
    struct http_exchange *x = conn->x;
    conn->server->stats.refused++;
    if (x->sink) {
        const struct http_sink *sink = steal_ptr(&x->sink);
        sink->abort(x->sink_state);
    }
    if (conn->parser.state != HTTP_AT_END)
        x->ends_connection = true;
    http_reply_problem(x, err);
}

/* ---- the head ----------------------------------------------------------------------------- */

/* Browsers ask so before a page of another origin may send a header of its own. */
static void answer_options(struct http_exchange *x, void *arg)
{
    (void)arg;
    const char *origin = http_header(x, "origin");
    bool may_write = origin && guard_is_listed(origin, x->server->config.write_origins);
    if (may_write || (origin && guard_is_listed(origin, x->server->config.origins))) {
        http_set_header(x, "Access-Control-Allow-Methods",
                        may_write ? "GET, HEAD, POST, PUT, PATCH, DELETE" : "GET, HEAD");
        http_set_headerf(x, "Access-Control-Allow-Headers",
                         "Authorization, If-None-Match, Last-Event-ID%s",
                         may_write ? ", Content-Type, Idempotency-Key" : "");
        http_set_header(x, "Access-Control-Max-Age", "600");
    }
    http_reply_empty(x, 204);
}

static const struct http_route options_route = {.method = "OPTIONS", .handler = answer_options};

static bool is_known_method(const char *method)
{
    static const char *const known[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"};
    for (size_t i = 0; i < countof(known); i++)
        if (strcmp(known[i], method) == 0)
            return true;
    return false;
}

static int find_route(struct http_exchange *x, struct err *err)
{
    const struct http_config *config = &x->server->config;
    const char *method = http_method(x);
    const char *path = http_path(x);
    int rc = router_find(&x->match, config->routes, config->route_count, method, path, err);
    bool is_options = strcmp(method, "OPTIONS") == 0;
    if (rc == 0 || (rc == ERR_NOT_FOUND && strcmp(path, "*") != 0))
        return rc;
    owned_buf allow = BUF_INIT;
    router_allow(&allow, config->routes, config->route_count, path);
    http_set_header(x, "Allow", buf_str(&allow));
    if (is_options) {
        x->match.route = &options_route;
        return 0;
    }
    if (!is_known_method(method))
        return err_refuse(err, ERR_METHOD, "http-method-unknown", "unknown method %s", method);
    return rc;
}

static int check_door(struct http_exchange *x, struct err *err)
{
    const struct http_config *config = &x->server->config;
    const struct http_head *head = &x->conn->parser.head;
    const char *host = http_head_text(head, head->host);
    if (!guard_host_ok(host, config->hosts))
        return err_refuse(err, ERR_FORBIDDEN, "host-not-allowed",
                          "'%.128s' is not a name of this node", host);
    int rc = find_route(x, err);
    if (rc)
        return rc;
    const char *origin = http_header(x, "origin");
    if (!guard_is_safe(http_method(x)) &&
        !guard_origin_ok(origin, http_header(x, "sec-fetch-site"), host, config->write_origins))
        return err_refuse(err, ERR_FORBIDDEN, "origin-not-allowed",
                          "a page of %.128s may not send this request",
                          origin ? origin : "another site");
    return 0;
}

static int authorize(struct http_exchange *x, struct err *err)
{
    const struct http_config *config = &x->server->config;
    if (x->match.route->scope == HTTP_PUBLIC)
        return 0;
    if (!config->authorize)
        return err_set(err, ERR_FORBIDDEN, "this node has no tokens, so it refuses this");
    return config->authorize(x, config->arg, err);
}

static int check_length(struct http_exchange *x, struct err *err)
{
    const struct http_route *route = x->match.route;
    const struct http_limits *limits = &x->server->config.limits;
    int64_t length = http_content_length(x);
    x->body_max = route->body_max ? route->body_max : limits->body_bytes;
    if (route->body == HTTP_BODY_NONE)
        x->body_max = CONN_IGNORED_MAX;
    if (length > 0 && (uint64_t)length > x->body_max)
        return err_refuse(err, ERR_TOO_LARGE,
                          route->body == HTTP_BODY_NONE ? "body-not-expected" : "body-too-large",
                          "the body has %lld bytes; at most %llu are allowed here",
                          (long long)length, (unsigned long long)x->body_max);
    /* Announcing costs a client nothing, so it reserves nothing: only what has come counts. */
    uint64_t free_bytes = limits->budget_bytes - x->server->stats.budget_bytes;
    if (route->body == HTTP_BODY_BUFFER && length > 0 && (uint64_t)length > free_bytes)
        return err_refuse(err, ERR_UNAVAILABLE, "busy-bodies",
                          "the node already stores the maximum amount of request bodies");
    return 0;
}

static int open_body(struct http_exchange *x, struct err *err)
{
    const struct http_route *route = x->match.route;
    const struct http_sink *sink = NULL;
    if (route->body == HTTP_BODY_SINK)
        sink = route->sink;
    else if (route->body == HTTP_BODY_FORM)
        sink = &form_sink;
    if (!sink)
        return 0;
    err->code = ERR_NONE;
    void *state = sink->open(x, x->server->config.arg, err);
    if (!state)
        return err->code ? err->code : err_set(err, ERR_INTERNAL, "the upload could not start");
    x->sink = sink;
    x->sink_state = state;
    x->state = sink == &form_sink ? x->state : state;
    return 0;
}

static void name_unknown_parameters(struct http_exchange *x)
{
    owned_buf text = BUF_INIT;
    if (x->match.route->parameters)
        query_put_unknown(&x->query, x->match.route->parameters, &text);
    if (text.len > 0)
        http_set_header(x, "Unknown-Parameters", buf_str(&text));
}

static void admit(struct conn *conn)
{
    struct http_exchange *x = conn->x;
    struct err err = ERR_INIT;
    name_unknown_parameters(x);
    int rc = authorize(x, &err);
    if (rc == 0)
        rc = check_length(x, &err);
    if (rc == 0)
        rc = open_body(x, &err);
    if (rc) {
        intake_refuse(conn, &err);
        return;
    }
    conn->phase = CONN_BODY;
    if (!x->is_paused)
        conn_set_deadline(conn, x->server->config.limits.body_ms);
    if (conn->parser.head.expects_continue)
        evbuffer_add_printf(bufferevent_get_output(conn->bev), "HTTP/1.1 100 Continue\r\n\r\n");
}

static void try_gate(struct conn *conn)
{
    struct http_exchange *x = conn->x;
    const struct http_config *config = &x->server->config;
    struct err err = ERR_INIT;
    if (!config->gate || x->match.route == &options_route ||
        config->gate(x, config->arg, &err) == 0) {
        admit(conn);
    } else if (clock_mono_ms() - x->routed_ms >= x->match.route->gate_ms) {
        intake_refuse(conn, &err);
    } else {
        conn->phase = CONN_GATED;
        bufferevent_disable(conn->bev, EV_READ);
        conn_set_deadline(conn, GATE_RETRY_MS);
    }
}

void intake_head(struct conn *conn)
{
    struct http_exchange *x = conn->x;
    struct err err = ERR_INIT;
    x->has_head = true;
    x->head_ms = x->routed_ms = clock_mono_ms();
    x->is_bodyless = strcmp(http_method(x), "HEAD") == 0;
    x->ends_connection = !conn->parser.head.keep_alive;
    if (query_parse(&x->query, http_query_string(x), &err) || check_door(x, &err))
        intake_refuse(conn, &err);
    else
        try_gate(conn);
}

void intake_reroute(struct conn *conn)
{
    struct err err = ERR_INIT;
    router_match_fini(&conn->x->match);
    conn->x->match = (struct router_match){0};
    conn->x->routed_ms = clock_mono_ms();
    if (check_door(conn->x, &err) == 0)
        return;
    bufferevent_enable(conn->bev, EV_READ);
    intake_refuse(conn, &err);
}

void intake_retry(struct conn *conn)
{
    conn->x->gated_ms = clock_mono_ms() - conn->x->head_ms;
    try_gate(conn);
    if (conn->phase == CONN_GATED || conn->phase == CONN_DEAD)
        return;
    bufferevent_enable(conn->bev, EV_READ);
    conn_kick(conn);
}

/* ---- the body ----------------------------------------------------------------------------- */

static int take_data(struct http_exchange *x, const char *data, size_t len, struct err *err)
{
    x->bytes_in += len;
    if (x->bytes_in > x->body_max)
        return err_refuse(err, ERR_TOO_LARGE, "body-too-large",
                          "the body exceeds the limit of %llu bytes",
                          (unsigned long long)x->body_max);
    if (x->sink)
        return x->sink->write(x->sink_state, data, len, err);
    if (x->match.route->body != HTTP_BODY_BUFFER)
        return 0;
    int rc = exchange_reserve(x, x->body.len + len, err);
    if (rc == 0)
        buf_append(&x->body, data, len);
    return rc;
}

void intake_data(struct conn *conn, const char *data, size_t len)
{
    struct err err = ERR_INIT;
    if (take_data(conn->x, data, len, &err))
        intake_refuse(conn, &err);
}

/* Says whether the client gave up while this process was frozen. It or its proxy may have repeated
 * the request at another node, and here it would undo later edits. A POST without a key is never
 * repeated, so it still counts. */
static bool is_outdated(const struct conn *conn)
{
    enum { UNREAD_MS = 5000 };
    struct tcp_info info;
    socklen_t len = sizeof info;
    const struct http_route *route = conn->x->match.route;
    if (strcmp(route->method, "GET") == 0 || (route->counts_late && route->counts_late(conn->x)) ||
        (strcmp(route->method, "POST") == 0 && !http_header(conn->x, "Idempotency-Key")))
        return false;
    return getsockopt(bufferevent_getfd(conn->bev), IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
           info.tcpi_state != TCP_ESTABLISHED && info.tcpi_last_data_recv >= UNREAD_MS;
}

void intake_end(struct conn *conn)
{
    struct http_exchange *x = conn->x;
    struct err err = ERR_INIT;
    conn_set_deadline(conn, 0);
    if (is_outdated(conn)) {
        err_refuse(&err, ERR_UNAVAILABLE, "unavailable",
                   "the connection was closed before this node could read the request");
        intake_refuse(conn, &err);
        return;
    }
    if (x->sink) {
        if (x->sink->finish(x->sink_state, &err)) {
            intake_refuse(conn, &err);
            return;
        }
        x->sink = NULL; /* its state is the handler's now */
    }
    conn->phase = CONN_HELD;
    x->match.route->handler(x, x->server->config.arg);
}
