/* The scripts application: POST /execute and POST /eval run one Python script while the client
 * waits, on this node or on a peer. Nothing is stored. One such run is a "call" (call.h). */
#include "node/api/handlers.h"
#include "node/api/route_rows.h"
#include "node/apps/apps.h"
#include "node/apps/scripts/call_inner.h"
#include "node/apps/scripts/handlers.h"
#include "node/apps/scripts/metrics_calls.h"
#include "node/apps/scripts/state.h"
#include "proto/base/mem.h"

#define SCRIPT (2 << 20) /* the limit of a request body, in bytes */

// clang-format off
static const struct route routes[] = {
    ROUTE("POST", "/execute", ACCESS_RUN,
          EARLY, CALL(execute_handle), FORM(execute_form, SCRIPT), .http.refuse = execute_refuse),
    ROUTE("POST", "/eval",    ACCESS_RUN, EARLY, CALL(eval_handle), BODY(SCRIPT), .http.refuse = eval_refuse),

    ROUTE("GET", "/scripts", ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
};
// clang-format on

static void open_scripts(struct backend *backend)
{
    const struct backend_config *config = &backend->config;
    struct scripts_state *self = scripts_state_of(backend);
    self->calls = call_host_new(&(struct call_config){
        .base = config->base,
        .engine = config->engine,
        .host = config->host,
        .environment = config->bare,
        .slots = config->app_slots.count,
        .slot_first = config->app_slots.first,
        .memory_bytes = config->app_slots.memory_bytes,
        .is_unsandboxed = config->app_slots.is_unsandboxed,
    });
    host_on_talk(config->host, HOST_CALLS, &call_talk, self->calls);
}

static void drain_scripts(struct backend *backend)
{
    call_host_close(scripts_state_of(backend)->calls);
}

static void close_scripts(struct backend *backend)
{
    host_on_talk(backend->config.host, HOST_CALLS, NULL, NULL);
    call_host_free(scripts_state_of(backend)->calls);
}

const struct app scripts_app = {
    .name = SCRIPTS_APP_NAME,
    .routes = routes,
    .route_count = countof(routes),
    .state_size = sizeof(struct scripts_state),
    .open = open_scripts,
    .drain = drain_scripts,
    .close = close_scripts,
    .put_metrics = metrics_put_calls,
};
