/* The assignments application: an instructor sets tests, a roster and a deadline, and each student
 * hands in attempts through a personal link. Every run of an attempt is an ordinary evaluation.
 *
 * The hooks make the core accept a link as a bearer token, and show a whole class as one evaluation
 * under the id of its assignment. The routes for marks by hand and for worksheets serve any
 * evaluation, but are here because they consult the roster if there is one. */
#include "node/api/handlers.h"
#include "node/api/route_rows.h"
#include "node/apps/apps.h"
#include "node/apps/assignments/class_reader.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/remarker.h"
#include "node/apps/assignments/state.h"
#include "node/apps/assignments/student_link.h"
#include "node/apps/exports/sheet.h"
#include "node/request/auth.h"
#include "proto/base/mem.h"

/* A hand-in waits longer than other requests for the node to catch up, because a repeated hand-in
 * would get a later time. Nginx gives up sending a body after 60 s. */
#define PATIENT .http.gate_ms = 50000

#define POINTS_BYTES                                                                               \
    (512 << 10) /* enough for the longest comment, sent and seen, on every criterion */

// clang-format off
static const struct route routes[] = {
    ROUTE("PUT",    "/evaluation/:id/name",           ACCESS_CHANGE,  EVALUATION(review_put_name), BODY(SMALL)),
    ROUTE("PUT",    "/evaluation/:id/marks/:project", ACCESS_ADJUST,  EVALUATION(review_put_mark), BODY(SMALL)),
    ROUTE("DELETE", "/evaluation/:id/marks/:project", ACCESS_ADJUST,  EVALUATION(review_delete_mark)),
    ROUTE("PUT",    "/evaluation/:id/criteria",       ACCESS_ADJUST,  EVALUATION(criteria_put_all), BODY(SMALL)),
    ROUTE("DELETE", "/evaluation/:id/criteria",       ACCESS_ADJUST,  EVALUATION(criteria_delete_all)),
    ROUTE("PUT",    "/evaluation/:id/points/:project", ACCESS_ADJUST, EVALUATION(criteria_put_points), BODY(POINTS_BYTES)),
    ROUTE("POST",   "/evaluation/:id/points",         ACCESS_ADJUST,  EVALUATION(criteria_post_points), BODY(SHEET_BYTES_MAX)),
    ROUTE("POST",   "/evaluation/:id/worksheet",      ACCESS_INSPECT,
          EVALUATION(worksheet_post), BODY(SHEET_BYTES_MAX + 4096)),

    ROUTE("PUT",    "/evaluation/:id/preview/marks/:project",  ACCESS_ADJUST, DRY_RUN, EVALUATION(review_put_mark), BODY(SMALL)),
    ROUTE("DELETE", "/evaluation/:id/preview/marks/:project",  ACCESS_ADJUST, DRY_RUN, EVALUATION(review_delete_mark)),
    ROUTE("PUT",    "/evaluation/:id/preview/points/:project", ACCESS_ADJUST, DRY_RUN, EVALUATION(criteria_put_points), BODY(POINTS_BYTES)),
    ROUTE("POST",   "/evaluation/:id/preview/points",          ACCESS_ADJUST, DRY_RUN, EVALUATION(criteria_post_points), BODY(SHEET_BYTES_MAX)),

    ROUTE("GET", "/assignments",             ACCESS_READ_ASSIGNMENTS, FRESH(assignments_list)),
    ROUTE("GET", "/assignments/:assignment", ACCESS_READ_ASSIGNMENTS, FRESH(assignments_show)),

    ROUTE("POST",   "/assignments",                               ACCESS_TEACH,
          FILES(assignments_new, assignments_new_form)),
    ROUTE("PUT",    "/assignments/:assignment",                   ACCESS_TEACH, CALL(assignments_change), BODY(SMALL)),
    ROUTE("DELETE", "/assignments/:assignment",                   ACCESS_TEACH, CALL(assignments_delete)),
    ROUTE("GET",    "/assignments/:assignment/links.csv",         ACCESS_TEACH, FRESH(assignments_links)),
    ROUTE("POST",   "/assignments/:assignment/tests",             ACCESS_TEACH,
          FILES(assignments_set_tests, assignments_tests_form)),
    ROUTE("POST",   "/assignments/:assignment/roster",            ACCESS_TEACH,
          FILES(assignments_enrol, assignments_roster_form)),
    ROUTE("POST",   "/assignments/:assignment/download",          ACCESS_TEACH,
          FILES(assignments_add_download, assignments_download_form)),
    ROUTE("POST",   "/assignments/:assignment/retry",             ACCESS_TEACH, CALL(assignments_retry)),
    ROUTE("PUT",    "/assignments/:assignment/students/:student", ACCESS_TEACH,
          CALL(assignments_change_student), BODY(SMALL)),

    ROUTE("PUT",    "/assignments/:assignment/preview",                   ACCESS_TEACH,
          DRY_RUN, CALL(assignments_change), BODY(SMALL)),
    ROUTE("POST",   "/assignments/:assignment/preview/tests",             ACCESS_TEACH,
          DRY_RUN, FILES(assignments_set_tests, assignments_tests_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/roster",            ACCESS_TEACH,
          DRY_RUN, FILES(assignments_enrol, assignments_roster_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/download",          ACCESS_TEACH,
          DRY_RUN, FILES(assignments_add_download, assignments_download_form)),
    ROUTE("POST",   "/assignments/:assignment/preview/retry",             ACCESS_TEACH,
          DRY_RUN, CALL(assignments_retry)),
    ROUTE("PUT",    "/assignments/:assignment/preview/students/:student", ACCESS_TEACH,
          DRY_RUN, CALL(assignments_change_student), BODY(SMALL)),
    ROUTE("PUT",    "/assignments/:assignment/preview/marks/:project",    ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = review_put_mark, BODY(SMALL)),
    ROUTE("DELETE", "/assignments/:assignment/preview/marks/:project",    ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = review_delete_mark),
    ROUTE("PUT",    "/assignments/:assignment/preview/criteria",          ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = criteria_put_all, BODY(SMALL)),
    ROUTE("DELETE", "/assignments/:assignment/preview/criteria",          ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = criteria_delete_all),
    ROUTE("PUT",    "/assignments/:assignment/preview/points/:project",   ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = criteria_put_points, BODY(POINTS_BYTES)),
    ROUTE("POST",   "/assignments/:assignment/preview/points",            ACCESS_TEACH,
          DRY_RUN, CALL(review_preview), .with_doc = criteria_post_points, BODY(SHEET_BYTES_MAX)),

    ROUTE("GET",  "/attempts", ACCESS_HAND_IN, FRESH(student_page_show)),
    ROUTE("POST", "/attempts", ACCESS_HAND_IN, PATIENT, FILES(student_page_hand_in, student_page_form)),

    ROUTE("GET", "/assignment",       ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET", "/assignment/*rest", ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
    ROUTE("GET", "/hand-in",          ACCESS_PUBLIC, ALWAYS, CALL(page_show)),
};
// clang-format on

static void open_assignments(struct backend *backend)
{
    classes_open(backend);
    remarker_open(backend);
}

static void close_assignments(struct backend *backend)
{
    remarker_close(backend);
    classes_close(backend);
}

/* If the assignment has not reached this node, the link itself is all that is known. */
static struct viewer viewer_of(const struct backend *backend, const char *text)
{
    struct student_link link;
    struct viewer viewer = {.kind = VIEWER_BAD_LINK, .has_bearer = true, .is_student = true};
    if (!student_link_read(&link, auth_keys(backend->config.auth), text))
        return viewer;
    const struct doc *doc = store_find(backend->config.store, link.assignment, NULL);
    if (assignment_is_deleted(doc) || link.epoch < assignment_epoch(doc, link.student))
        return viewer;
    viewer.kind = VIEWER_LINK;
    viewer.scopes = SCOPE_LINK;
    viewer.id = assignment_user(link.assignment, link.student);
    viewer.assignment = link.assignment;
    viewer.student = link.student;
    return viewer;
}

/* Students see more of an assignment and its attempts once it is published. Finding an assignment
 * in the store leaves `doc` valid. */
static bool audience_of(const struct backend *backend, const struct doc *doc, enum audience *out)
{
    uint64_t id = doc->req ? doc->req->hand_in.assignment : assignment_is_one(doc) ? doc->id : 0;
    if (!id)
        return false;
    const struct doc *assignment = store_find(backend->config.store, id, NULL);
    *out = assignment_is_published(assignment) ? AUDIENCE_PUBLISHED : AUDIENCE_EARLY;
    return true;
}

/* The mark of a finished attempt also depends on the deadline and on the other attempts, which the
 * assignment's ledger records. */
static void add_gaps(const struct backend *backend, const struct doc *doc, enum audience audience,
                     struct gaps *gaps)
{
    if (!doc->req || !doc->req->hand_in.student || !doc_is_complete(doc))
        return;
    const struct ledger *ledger = classes_find(backend, doc->req->hand_in.assignment);
    if (ledger)
        gaps->attempt = standing_of_run(ledger, doc, audience);
}

const struct app assignments_app = {
    .name = ASSIGNMENTS_APP_NAME,
    .routes = routes,
    .route_count = countof(routes),
    .state_size = sizeof(struct assignments_state),
    .open = open_assignments,
    .close = close_assignments,
    .owns_token = student_link_is_one,
    .viewer_of = viewer_of,
    .owns_doc = assignment_is_one,
    .is_deleted = assignment_is_deleted,
    .find_doc = class_read,
    .audience_of = audience_of,
    .add_gaps = add_gaps,
    .on_acknowledged = classes_refresh,
};
