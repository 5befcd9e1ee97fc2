#include "node/early.h"

#include "node/http/server.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <string.h>

#define HOLD_MS 50000 /* nginx gives up sending a body after 60 s */

static void respond_healthy(struct http_exchange *x, void *arg)
{
    (void)arg;
    static const char ok[] = "ok\n";
    http_reply_static(x, 200, "text/plain; charset=utf-8", ok, sizeof ok - 1);
}

/* The authorization callback. It refuses every guarded route before the body is read, so the
 * handler of such a route never runs. */
static int refuse_request(const struct http_exchange *x, void *arg, struct err *err)
{
    (void)x;
    (void)arg;
    return err_refuse(err, ERR_UNAVAILABLE, "starting",
                      "this node is still loading its store, which is taking longer than usual");
}

static int hold_request(struct http_exchange *x, void *arg, struct err *err)
{
    bool has_body = strcmp(http_method(x), "POST") == 0 || strcmp(http_method(x), "PUT") == 0;
    return has_body && !http_header(x, "Idempotency-Key") ? refuse_request(x, arg, err) : 0;
}

#define ANY_PATH .pattern = "/*rest", .scope = HTTP_GUARDED, .handler = respond_healthy

static const struct http_route routes[] = {
    {.method = "GET", .pattern = "/healthz", .scope = HTTP_PUBLIC, .handler = respond_healthy},
    {.method = "GET", ANY_PATH},
    {.method = "DELETE", ANY_PATH},
    {.method = "POST", ANY_PATH, .gate_ms = HOLD_MS},
    {.method = "PUT", ANY_PATH, .gate_ms = HOLD_MS},
};

static int refuse_for_room(const struct http_exchange *x, void *arg, struct err *err)
{
    (void)x;
    (void)arg;
    return err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                      "the disk of this node is full, and the node starts when there is room");
}

static const struct http_route full_disk_routes[] = {
    {.method = "GET", ANY_PATH},
    {.method = "DELETE", ANY_PATH},
    {.method = "POST", ANY_PATH},
    {.method = "PUT", ANY_PATH},
};

static bool has_fixed_port(const char *address)
{
    const char *port = strrchr(address, ':');
    return port && strcmp(port, ":0") != 0;
}

static void start_server(struct early *self)
{
    static const char *const any[] = {"*", NULL};
    struct http_config config = {.routes = routes,
                                 .route_count = countof(routes),
                                 .gate = hold_request,
                                 .authorize = refuse_request,
                                 .hosts = any,
                                 .limits = http_limits_default()};
    if (self->is_disk_full) {
        config.routes = full_disk_routes;
        config.route_count = countof(full_disk_routes);
        config.gate = NULL;
        config.authorize = refuse_for_room;
    }
    self->server = http_server_new(self->base, &config);
    for (size_t i = 0; i < self->listen_count; i++) {
        struct err err = ERR_INIT;
        uint16_t port;
        if (has_fixed_port(self->listen[i]) &&
            http_server_listen(self->server, self->listen[i], &port, &err))
            log_warn("early_listen", "%s", err.text); /* the real server will report the details */
    }
}

void early_answer(struct early *self)
{
    if (!self->server)
        start_server(self);
    event_base_loop(self->base, EVLOOP_NONBLOCK);
}
