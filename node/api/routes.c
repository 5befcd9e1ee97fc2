#include "node/api/routes.h"

#include "node/api/handlers.h"
#include "node/apps/accounts/room.h"
#include "node/apps/exports/sheet.h"
#include "node/metrics/metrics.h"
#include "node/report/report.h"
#include "node/request/lookup.h"
#include "node/submit/stress_request.h"
#include "node/submit/upload.h"
#include "proto/base/mem.h"

/* Every row begins with its method, pattern and action; tests/lib/routes.py reads them. */
// clang-format off
#define ROUTE(verb, path, access, ...) \
    {.action = (access), .http.method = (verb), .http.pattern = (path), __VA_ARGS__}

#define CALL(fn)          .http.handler = (fn)
#define EVALUATION(fn)    CALL(lookup_evaluation), .with_doc = (fn)
#define SEARCH(fn)        CALL(lookup_search), .with_doc = (fn)
#define CANCEL            CALL(cancel_handle), .with_doc = cancel_or_purge
#define BODY(max)         .http.body = HTTP_BODY_BUFFER, .http.body_max = (max)
#define FORM(fields, max) .http.body = HTTP_BODY_FORM, .http.form = &(fields), .http.body_max = (max)
#define FILES(fn, fields) CALL(fn), FORM(fields, 0) /* the limit is --upload-max */
#define UPLOAD(fields)    FILES(upload_handle, fields)

/* A route waits until the node has caught up unless it has one of these. */
#define EARLY  .gate = GATE_ACCOUNTS
#define ALWAYS .gate = GATE_NONE

/* A repeated hand-in would get a later time. Nginx gives up sending a body after 60 s. */
#define PATIENT .http.gate_ms = 50000

/* Has a path of its own, because an older node would ignore a query and apply the edit. */
#define DRY_RUN .is_dry_run = true

#define SMALL  (16 << 10)
#define SCRIPT (2 << 20)

const struct route api_routes[] = {
    ROUTE("POST",   "/evaluation",                            ACCESS_SUBMIT,  EARLY, UPLOAD(upload_form)),
    ROUTE("POST",   "/preview",                               ACCESS_SUBMIT,  EARLY, UPLOAD(preview_form)),
    ROUTE("POST",   "/check",                                 ACCESS_SUBMIT,  EARLY, UPLOAD(check_form)),
    ROUTE("POST",   "/evaluation/:id/rerun",                  ACCESS_CHANGE,  UPLOAD(rerun_form)),
    ROUTE("DELETE", "/evaluation/:id",                        ACCESS_CHANGE,  CANCEL),
    ROUTE("PUT",    "/evaluation/:id/name",                   ACCESS_CHANGE,  EVALUATION(review_put_name), BODY(SMALL)),
    ROUTE("PUT",    "/evaluation/:id/marks/:project",         ACCESS_ADJUST,  EVALUATION(review_put_mark), BODY(SMALL)),
    ROUTE("DELETE", "/evaluation/:id/marks/:project",         ACCESS_ADJUST,  EVALUATION(review_delete_mark)),
    ROUTE("GET",    "/evaluation",                            ACCESS_READ,    CALL(listing_show)),
    ROUTE("GET",    "/evaluation/:id",                        ACCESS_READ,    EVALUATION(evaluation_show)),
    ROUTE("GET",    "/evaluation/:id/events",                 ACCESS_READ,    EVALUATION(events_show)),
    ROUTE("GET",    "/evaluation/:id/tests",                  ACCESS_READ,    EVALUATION(details_show)),
    ROUTE("GET",    "/evaluation/:id/feedback.zip",           ACCESS_READ,    EVALUATION(feedback_zip)),
    ROUTE("GET",    "/evaluation/:id/feedback.txt",           ACCESS_READ,    EVALUATION(feedback_text)),
    ROUTE("GET",    "/evaluation/:id/sources/:project",       ACCESS_READ,    EVALUATION(sources_show)),
    ROUTE("GET",    "/evaluation/:id/code/:project",          ACCESS_READ,    EVALUATION(code_list)),
    ROUTE("GET",    "/evaluation/:id/code/:project/*path",    ACCESS_READ,    EVALUATION(code_show)),
    ROUTE("GET",    "/evaluation/:id/logs/:project",          ACCESS_READ,    EVALUATION(logs_set_up)),
    ROUTE("GET",    "/evaluation/:id/logs/:project/*module",  ACCESS_READ,    EVALUATION(logs_module)),
    ROUTE("GET",    "/evaluation/:id/files/:project/*module", ACCESS_INSPECT, EVALUATION(logs_files)),
    ROUTE("GET",    "/evaluation/:id/recipes/:project",       ACCESS_INSPECT, EVALUATION(logs_recipe)),
    ROUTE("GET",    "/evaluation/:id/check",                  ACCESS_INSPECT, EVALUATION(check_show)),
    ROUTE("GET",    "/evaluation/:id/matrix",                 ACCESS_INSPECT, EVALUATION(matrix_show)),
    ROUTE("GET",    "/evaluation/:id/flaky",                  ACCESS_INSPECT, EVALUATION(flaky_show)),
    ROUTE("GET",    "/evaluation/:id/timeline",               ACCESS_MESH,    EVALUATION(timing_timeline)),
    ROUTE("GET",    "/evaluation/:id/bottleneck",             ACCESS_INSPECT, EVALUATION(timing_bottleneck)),
    ROUTE("GET",    "/evaluation/:id/results.csv",            ACCESS_INSPECT, EVALUATION(export_results)),
    ROUTE("GET",    "/evaluation/:id/moodle.csv",             ACCESS_INSPECT, EVALUATION(export_moodle)),
    ROUTE("GET",    "/evaluation/:id/canvas.csv",             ACCESS_INSPECT, EVALUATION(export_canvas)),
    ROUTE("GET",    "/evaluation/:id/sources.zip",            ACCESS_INSPECT, EVALUATION(sources_zip)),
    ROUTE("GET",    "/evaluation/:id/junit.xml",              ACCESS_INSPECT, EVALUATION(export_junit)),
    ROUTE("GET",    "/evaluation/:id/gradescope.json",        ACCESS_INSPECT, EVALUATION(export_gradescope)),
    ROUTE("POST",   "/evaluation/:id/worksheet",              ACCESS_INSPECT, EVALUATION(worksheet_post),
          BODY(SHEET_BYTES_MAX + 4096)),

    ROUTE("GET",    "/assignments",                       ACCESS_READ_ASSIGNMENTS, CALL(assignments_list)),
    ROUTE("GET",    "/assignments/:assignment",           ACCESS_READ_ASSIGNMENTS, CALL(assignments_show)),
    ROUTE("POST",   "/assignments",                       ACCESS_TEACH,   FILES(assignments_new, assignments_new_form)),
    ROUTE("PUT",    "/assignments/:assignment",           ACCESS_TEACH,   CALL(assignments_change), BODY(SMALL)),
    ROUTE("DELETE", "/assignments/:assignment",           ACCESS_TEACH,   CALL(assignments_delete)),
    ROUTE("GET",    "/assignments/:assignment/links.csv", ACCESS_TEACH,   CALL(assignments_links)),
    ROUTE("POST",   "/assignments/:assignment/tests",     ACCESS_TEACH,
          FILES(assignments_set_tests, assignments_tests_form)),
    ROUTE("POST",   "/assignments/:assignment/roster",    ACCESS_TEACH,
          FILES(assignments_enrol, assignments_roster_form)),
    ROUTE("POST",   "/assignments/:assignment/download",  ACCESS_TEACH,
          FILES(assignments_add_download, assignments_download_form)),
    ROUTE("POST",   "/assignments/:assignment/retry",     ACCESS_TEACH,   CALL(assignments_retry)),
    ROUTE("PUT",    "/assignments/:assignment/students/:student", ACCESS_TEACH,
          CALL(assignments_change_student), BODY(SMALL)),
    ROUTE("PUT",    "/assignments/:assignment/preview",                   ACCESS_TEACH, DRY_RUN,
          CALL(assignments_change), BODY(SMALL)),
    ROUTE("POST",   "/assignments/:assignment/preview/tests",             ACCESS_TEACH, DRY_RUN,
          FILES(assignments_set_tests, assignments_tests_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/roster",            ACCESS_TEACH, DRY_RUN,
          FILES(assignments_enrol, assignments_roster_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/download",          ACCESS_TEACH, DRY_RUN,
          FILES(assignments_add_download, assignments_download_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/retry",             ACCESS_TEACH, DRY_RUN,
          CALL(assignments_retry)),
    ROUTE("PUT",    "/assignments/:assignment/preview/students/:student", ACCESS_TEACH, DRY_RUN,
          CALL(assignments_change_student), BODY(SMALL)),
    ROUTE("PUT",    "/assignments/:assignment/preview/marks/:project",    ACCESS_TEACH, DRY_RUN,
          CALL(review_preview), .with_doc = review_put_mark, BODY(SMALL)),
    ROUTE("DELETE", "/assignments/:assignment/preview/marks/:project",    ACCESS_TEACH, DRY_RUN,
          CALL(review_preview), .with_doc = review_delete_mark),
    ROUTE("GET",    "/attempts",                          ACCESS_HAND_IN, CALL(student_page_show)),
    ROUTE("POST",   "/attempts",                          ACCESS_HAND_IN, PATIENT,
          FILES(student_page_hand_in, student_page_form)),

    ROUTE("POST",   "/stress",                ACCESS_RUN,         EARLY, CALL(upload_search), BODY(STRESS_BODY_MAX)),
    ROUTE("GET",    "/stress/:search",        ACCESS_READ_SEARCH, SEARCH(evaluation_show)),
    ROUTE("GET",    "/stress/:search/events", ACCESS_READ_SEARCH, SEARCH(events_show)),
    ROUTE("DELETE", "/stress/:search",        ACCESS_RUN,         CANCEL),
    ROUTE("POST",   "/test/run_room",         ACCESS_RUN,         CALL(rooms_run)),
    ROUTE("POST",   "/execute",               ACCESS_RUN,         EARLY, CALL(execute_handle), FORM(execute_form, SCRIPT),
          .http.refuse = execute_refuse),
    ROUTE("POST",   "/eval",                  ACCESS_RUN,         EARLY, CALL(eval_handle), BODY(SCRIPT),
          .http.refuse = eval_refuse),

    ROUTE("POST",   "/users/create",      ACCESS_SIGN_UP, CALL(users_create), BODY(SMALL)),
    ROUTE("POST",   "/token",             ACCESS_PUBLIC,  CALL(login_handle), FORM(login_form, SMALL)),
    ROUTE("GET",    "/users/me",          ACCESS_ACCOUNT, CALL(users_show)),
    ROUTE("POST",   "/users/me/revoke",   ACCESS_ACCOUNT, CALL(users_revoke)),
    ROUTE("POST",   "/users/me/password", ACCESS_ACCOUNT, CALL(login_change_password), BODY(SMALL)),
    ROUTE("GET",    "/rooms/get",         ACCESS_ACCOUNT, CALL(rooms_show)),
    ROUTE("PUT",    "/rooms/update",      ACCESS_ACCOUNT, CALL(rooms_change), BODY(ROOM_BODY_MAX)),
    ROUTE("GET",    "/users",             ACCESS_OPERATE, CALL(users_list)),
    ROUTE("PUT",    "/users/:name",       ACCESS_OPERATE, CALL(users_change), BODY(SMALL)),
    ROUTE("DELETE", "/users/:name",       ACCESS_OPERATE, CALL(users_delete)),
    ROUTE("POST",   "/session",           ACCESS_PUBLIC,  ALWAYS, CALL(sign_in), BODY(4096)),
    ROUTE("GET",    "/session",           ACCESS_PUBLIC,  EARLY, CALL(sign_in_show)),
    ROUTE("DELETE", "/session",           ACCESS_PUBLIC,  ALWAYS, CALL(sign_out)),

    ROUTE("GET",    "/stats",          ACCESS_MESH,    CALL(network_stats)),
    ROUTE("GET",    "/network",        ACCESS_MESH,    EARLY, CALL(network_network)),
    ROUTE("GET",    "/peers",          ACCESS_MESH,    EARLY, CALL(network_peers)),
    ROUTE("GET",    "/nodes",          ACCESS_MESH,    EARLY, CALL(network_nodes)),
    ROUTE("GET",    "/load",           ACCESS_MESH,    EARLY, CALL(network_load)),
    ROUTE("GET",    "/metrics",        ACCESS_METRICS, EARLY, CALL(metrics_show)),
    ROUTE("POST",   "/join",           ACCESS_OPERATE, EARLY, CALL(operator_join), BODY(4096)),
    ROUTE("POST",   "/drain",          ACCESS_OPERATE, EARLY, CALL(operator_drain)),
    ROUTE("POST",   "/kill",           ACCESS_OPERATE, EARLY, CALL(operator_kill)),
    ROUTE("POST",   "/acknowledge",    ACCESS_OPERATE, EARLY, CALL(operator_acknowledge), BODY(4096)),
    ROUTE("GET",    "/ping",           ACCESS_PUBLIC,  ALWAYS, CALL(network_ping)),
    ROUTE("GET",    "/healthz",        ACCESS_PUBLIC,  ALWAYS, CALL(network_healthz)),
    ROUTE("GET",    "/readyz",         ACCESS_PUBLIC,  ALWAYS, CALL(network_readyz)),
    ROUTE("GET",    "/openapi.json",   ACCESS_PUBLIC,  ALWAYS, CALL(network_openapi)),
    ROUTE("GET",    "/problems/:code", ACCESS_PUBLIC,  ALWAYS, CALL(network_problem)),
    ROUTE("GET",    "/",               ACCESS_PUBLIC,  ALWAYS, CALL(network_home)),

    ROUTE("GET",    "/run/*rest",             ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/assignment",            ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/assignment/*rest",      ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/hand-in",               ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/mesh",                  ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/scripts",               ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/stress-test",           ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET",    "/assets/:version/*name", ACCESS_PUBLIC, ALWAYS, CALL(page_asset)),
};
// clang-format on

const size_t api_route_count = countof(api_routes);
