/* The exports application: serves the results of an evaluation as files for people and for other
 * tools, such as feedback for students, gradebooks and JUnit XML. It has routes, but no state. */
#include "node/api/route_rows.h"
#include "node/apps/apps.h"
#include "node/apps/exports/handlers.h"
#include "proto/base/mem.h"

// clang-format off
static const struct route routes[] = {
    ROUTE("GET", "/evaluation/:id/feedback.zip",    ACCESS_READ,    EVALUATION(feedback_zip)),
    ROUTE("GET", "/evaluation/:id/feedback.txt",    ACCESS_READ,    EVALUATION(feedback_text)),
    ROUTE("GET", "/evaluation/:id/check",           ACCESS_INSPECT, EVALUATION(check_show)),
    ROUTE("GET", "/evaluation/:id/results.csv",     ACCESS_INSPECT, EVALUATION(export_results)),
    ROUTE("GET", "/evaluation/:id/moodle.csv",      ACCESS_INSPECT, EVALUATION(export_moodle)),
    ROUTE("GET", "/evaluation/:id/canvas.csv",      ACCESS_INSPECT, EVALUATION(export_canvas)),
    ROUTE("GET", "/evaluation/:id/points.csv",      ACCESS_INSPECT, EVALUATION(export_points)),
    ROUTE("GET", "/evaluation/:id/sources.zip",     ACCESS_INSPECT, EVALUATION(sources_zip)),
    ROUTE("GET", "/evaluation/:id/junit.xml",       ACCESS_INSPECT, EVALUATION(export_junit)),
    ROUTE("GET", "/evaluation/:id/gradescope.json", ACCESS_INSPECT, EVALUATION(export_gradescope)),
};
// clang-format on

const struct app exports_app = {
    .name = "exports",
    .routes = routes,
    .route_count = countof(routes),
};
