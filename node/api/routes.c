/* routes: the HTTP routes of the core, in the notation of route_rows.h. Each row has a method, a
 * path, the permission that the sender needs, and a handler. The first matching row wins. */
#include "node/api/routes.h"

#include "node/api/handlers.h"
#include "node/api/route_rows.h"
#include "node/metrics/metrics.h"
#include "node/report/report.h"
#include "node/report/search.h"
#include "node/request/lookup.h"
#include "node/submit/stress_request.h"
#include "node/submit/upload.h"
#include "proto/base/mem.h"

#define SEARCH(fn) CALL(lookup_search), .with_doc = (fn)
#define CANCEL                                                                                     \
    CALL(cancel_handle), .with_doc = cancel_or_purge, .http.counts_late = cancel_keeps_data
#define UPLOAD(fields) FILES(upload_handle, fields)

// clang-format off
const struct route api_routes[] = {
    ROUTE("POST",   "/evaluation",                            ACCESS_SUBMIT,  EARLY, UPLOAD(upload_form)),
    ROUTE("POST",   "/preview",                               ACCESS_SUBMIT,  EARLY, DRY_RUN, UPLOAD(preview_form)),
    ROUTE("POST",   "/check",                                 ACCESS_SUBMIT,  EARLY, UPLOAD(check_form)),
    ROUTE("POST",   "/evaluation/:id/rerun",                  ACCESS_CHANGE,  UPLOAD(rerun_form)),
    ROUTE("POST",   "/evaluation/:id/preview/rerun",          ACCESS_CHANGE,  DRY_RUN, UPLOAD(rerun_form)),
    ROUTE("PUT",    "/evaluation/:id/handed-back",            ACCESS_CHANGE,  EVALUATION(handed_back_store)),
    ROUTE("DELETE", "/evaluation/:id",                        ACCESS_CHANGE,  CANCEL),
    ROUTE("GET",    "/evaluation",                            ACCESS_READ,    FRESH(listing_show)),
    ROUTE("GET",    "/evaluation/:id",                        ACCESS_READ,    EVALUATION(evaluation_show)),
    ROUTE("GET",    "/evaluation/:id/events",                 ACCESS_READ,    EVALUATION(events_show)),
    ROUTE("GET",    "/evaluation/:id/tests",                  ACCESS_READ,    EVALUATION(details_show)),
    ROUTE("GET",    "/evaluation/:id/sources/:project",       ACCESS_READ,    EVALUATION(sources_show)),
    ROUTE("GET",    "/evaluation/:id/code/:project",          ACCESS_READ,    EVALUATION(code_list)),
    ROUTE("GET",    "/evaluation/:id/code/:project/*path",    ACCESS_READ,    EVALUATION(code_show)),
    ROUTE("GET",    "/evaluation/:id/logs/:project",          ACCESS_READ,    EVALUATION(logs_set_up)),
    ROUTE("GET",    "/evaluation/:id/logs/:project/*module",  ACCESS_READ,    EVALUATION(logs_module)),
    ROUTE("GET",    "/evaluation/:id/files/:project/*module", ACCESS_INSPECT, EVALUATION(logs_files)),
    ROUTE("GET",    "/evaluation/:id/recipes/:project",       ACCESS_INSPECT, EVALUATION(logs_recipe)),
    ROUTE("GET",    "/evaluation/:id/history/:project",       ACCESS_INSPECT, EVALUATION(history_show)),
    ROUTE("GET",    "/evaluation/:id/matrix",                 ACCESS_INSPECT, EVALUATION(matrix_show)),
    ROUTE("GET",    "/evaluation/:id/flaky",                  ACCESS_INSPECT, EVALUATION(flaky_show)),
    ROUTE("GET",    "/evaluation/:id/timeline",               ACCESS_MESH,    EVALUATION(timing_timeline)),
    ROUTE("GET",    "/evaluation/:id/bottleneck",             ACCESS_INSPECT, EVALUATION(timing_bottleneck)),

    ROUTE("POST",   "/stress",                 ACCESS_RUN,         EARLY, CALL(upload_search), BODY(STRESS_BODY_MAX)),
    ROUTE("GET",    "/stress/:search",         ACCESS_READ_SEARCH, SEARCH(evaluation_show)),
    ROUTE("GET",    "/stress/:search/events",  ACCESS_READ_SEARCH, SEARCH(events_show)),
    ROUTE("GET",    "/stress/:search/request", ACCESS_READ_SEARCH, SEARCH(search_show_request)),
    ROUTE("DELETE", "/stress/:search",         ACCESS_RUN,         CANCEL),

    ROUTE("GET",    "/stats",          ACCESS_MESH,    FRESH(stats_show)),
    ROUTE("GET",    "/network",        ACCESS_MESH,    EARLY, CALL(network_network)),
    ROUTE("GET",    "/peers",          ACCESS_MESH,    EARLY, CALL(network_peers)),
    ROUTE("GET",    "/nodes",          ACCESS_MESH,    EARLY, CALL(network_nodes)),
    ROUTE("GET",    "/load",           ACCESS_MESH,    EARLY, CALL(network_load)),
    ROUTE("GET",    "/metrics",        ACCESS_METRICS, EARLY, CALL(metrics_show)),
    ROUTE("POST",   "/join",           ACCESS_OPERATE, EARLY, CALL(operator_join), BODY(4096)),
    ROUTE("POST",   "/drain",          ACCESS_OPERATE, EARLY, CALL(operator_drain)),
    ROUTE("POST",   "/kill",           ACCESS_OPERATE, EARLY, CALL(operator_kill)),
    ROUTE("POST",   "/retire",         ACCESS_OPERATE, EARLY, CALL(operator_retire), BODY(4096)),
    ROUTE("POST",   "/acknowledge",    ACCESS_OPERATE, EARLY, CALL(operator_acknowledge), BODY(4096)),
    ROUTE("GET",    "/ping",           ACCESS_PUBLIC,  ALWAYS, CALL(network_ping)),
    ROUTE("GET",    "/healthz",        ACCESS_PUBLIC,  ALWAYS, CALL(network_healthz)),
    ROUTE("GET",    "/readyz",         ACCESS_PUBLIC,  ALWAYS, CALL(network_readyz)),
    ROUTE("GET",    "/openapi.json",   ACCESS_PUBLIC,  ALWAYS, CALL(network_openapi)),
    ROUTE("GET",    "/problems/:code", ACCESS_PUBLIC,  ALWAYS, CALL(network_problem)),
    ROUTE("GET",    "/",               ACCESS_PUBLIC,  ALWAYS, CALL(network_home)),

    ROUTE("GET",    "/run/*rest",             ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/mesh",                  ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/stress-test",           ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/assets/:version/*name", ACCESS_PUBLIC, ALWAYS, CALL(page_asset)),
};
// clang-format on

const size_t api_route_count = countof(api_routes);
