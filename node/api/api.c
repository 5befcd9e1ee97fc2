#include "node/api/api.h"

#include "node/apps/accounts/account_request.h"
#include "node/api/handlers.h"
#include "node/api/routes.h"
#include "node/apps/scripts/call.h"
#include "node/metrics/metrics.h"
#include "node/report/report.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/remarker.h"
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

struct backend *api_new(const struct backend_config *config)
{
    struct backend *self = mem_new(sizeof *self);
    self->config = *config;
    self->started_ms = clock_mono_ms();
    self->started_wall_ms = clock_wall_ms();
    self->routes = mem_new_array(api_route_count, sizeof *self->routes);
    self->route_count = api_route_count;
    for (size_t i = 0; i < api_route_count; i++)
        self->routes[i] = server_route(self, &api_routes[i]);
    metrics_open(self);
    submit_jobs_open(self);
    reports_open(self);
    people_open(self);
    classes_open(self);
    remarker_open(self);
    page_open(self);
    space_on_room(config->space, upload_on_room, self);
    return self;
}

void api_free(struct backend *self)
{
    if (!self)
        return;
    pending_end_all(self);
    page_close(self);
    remarker_close(self);
    classes_close(self);
    people_close(self);
    reports_close(self);
    submit_jobs_close(self);
    metrics_close(self);
    free(self->routes);
    free(self);
}

void api_drain(struct backend *self)
{
    self->is_draining = true;
    call_host_close(self->config.calls);
    reports_drain(self);
}
