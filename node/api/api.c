#include "node/api/api.h"

#include "node/api/handlers.h"
#include "node/api/parameters.h"
#include "node/api/routes.h"
#include "node/metrics/metrics.h"
#include "node/report/report.h"
#include "node/request/app.h"
#include "node/request/auth.h"
#include "node/request/pending.h"
#include "node/submit/submit_job.h"
#include "node/submit/upload.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <assert.h>

#define GATE_MS 5000 /* well below the timeouts of nginx and the client */

static struct http_route server_route(const struct backend *self, const struct route *route)
{
    struct http_route http = route->http;
    assert(route->action != ACCESS_UNSET);
    bool is_public = route->action == ACCESS_PUBLIC && request_is_served(self, route);
    http.scope = is_public ? HTTP_PUBLIC : HTTP_GUARDED;
    http.data = route;
    http.gate_ms = http.gate_ms ? http.gate_ms : GATE_MS;
    if (http.body == HTTP_BODY_FORM && http.body_max == 0)
        http.body_max = self->config.upload_max_bytes;
    return http;
}

static void add_routes(struct backend *self, const struct route *routes, size_t count)
{
    self->routes = mem_resize(self->routes, self->route_count + count, sizeof *self->routes);
    for (size_t i = 0; i < count; i++)
        self->routes[self->route_count++] = server_route(self, &routes[i]);
}

static bool learn_account(void *arg, const struct doc *doc)
{
    accounts_learn(arg, doc);
    return true;
}

static void on_facts(void *arg, const struct doc *doc) { accounts_learn(arg, doc); }

/* Keeps authentication up to date with the stored accounts. Every node must refuse a revoked
 * ticket, whichever applications it has. */
static void follow_accounts(const struct backend_config *config)
{
    struct accounts *accounts = auth_accounts(config->auth);
    store_each_with_facts(config->store, learn_account, accounts);
    host_on_facts(config->host, on_facts, accounts);
}

struct backend *api_new(const struct backend_config *config)
{
    struct backend *self = mem_new(sizeof *self);
    self->config = *config;
    self->started_ms = clock_mono_ms();
    self->started_wall_ms = clock_wall_ms();
    add_routes(self, api_routes, api_route_count);
    for (const struct app *const *app = config->apps; *app; app++)
        add_routes(self, (*app)->routes, (*app)->route_count);
    parameters_assign(self->routes, self->route_count);
    metrics_open(self);
    submit_jobs_open(self);
    reports_open(self);
    follow_accounts(config);
    apps_open(self);
    page_open(self);
    space_add_listener(config->space, upload_on_room, self);
    return self;
}

void api_free(struct backend *self)
{
    if (!self)
        return;
    pending_end_all(self);
    page_close(self);
    apps_close(self);
    host_on_facts(self->config.host, NULL, NULL);
    reports_close(self);
    submit_jobs_close(self);
    metrics_close(self);
    for (size_t i = 0; i < self->route_count; i++)
        free(self->routes[i].parameters);
    free(self->routes);
    free(self);
}
