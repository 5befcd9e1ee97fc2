/* handlers: the request handlers of the assignments application, for its route table in app.c. */
#ifndef NODE_APPS_ASSIGNMENTS_HANDLERS_H
#define NODE_APPS_ASSIGNMENTS_HANDLERS_H

#include "node/request/request.h"

/* assignments.c, assignment_uploads.c, assignment_download.c, student_page.c: assignments */
extern const struct http_form assignments_new_form, assignments_tests_form, assignments_roster_form;
extern const struct http_form assignments_download_form, student_page_form;
http_handler_fn assignments_list, assignments_show, assignments_links, assignments_change;
http_handler_fn assignments_change_student, assignments_retry, assignments_delete;
http_handler_fn assignments_new, assignments_set_tests, assignments_enrol, assignments_add_download;
http_handler_fn student_page_show, student_page_hand_in;

/* review.c: adjusted marks, and the name of an evaluation */
request_doc_fn review_put_mark, review_delete_mark, review_put_name;
http_handler_fn review_preview;

/* criteria_routes.c: criteria, and the points for them */
request_doc_fn criteria_put_all, criteria_delete_all, criteria_put_points, criteria_post_points;

/* worksheet_routes.c: fills marks into an uploaded grading worksheet */
request_doc_fn worksheet_post;

#endif
