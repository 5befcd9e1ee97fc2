/* handlers: the small routes. Routes of evaluations are in node/report/ and node/submit/. */
#ifndef NODE_API_HANDLERS_H
#define NODE_API_HANDLERS_H

#include "node/request/request.h"

/* cancel.c: DELETE of an evaluation or a search */
http_handler_fn cancel_handle;
request_doc_fn cancel_or_purge;

/* review.c: adjusted marks, and the name of an evaluation */
request_doc_fn review_put_mark, review_delete_mark, review_put_name;
http_handler_fn review_preview;

/* execute.c, eval.c: scripts */
extern const struct http_form execute_form;
http_handler_fn execute_handle, eval_handle;
http_refuse_fn execute_refuse, eval_refuse;

/* users.c, login.c, rooms.c, sign_in.c: accounts */
extern const struct http_form login_form;
http_handler_fn users_create, users_show, users_revoke, users_list, users_change, users_delete;
http_handler_fn login_handle, login_change_password;
http_handler_fn rooms_show, rooms_change, rooms_run;
http_handler_fn sign_in_show, sign_in, sign_out;
void rooms_put(const struct doc *doc, const char *name, struct json_out *out);

/* assignments.c, assignment_uploads.c, assignment_download.c, student_page.c: assignments */
extern const struct http_form assignments_new_form, assignments_tests_form, assignments_roster_form;
extern const struct http_form assignments_download_form, student_page_form;
http_handler_fn assignments_list, assignments_show, assignments_links, assignments_change;
http_handler_fn assignments_change_student, assignments_retry, assignments_delete;
http_handler_fn assignments_new, assignments_set_tests, assignments_enrol, assignments_add_download;
http_handler_fn student_page_show, student_page_hand_in;

/* operator.c */
http_handler_fn operator_join, operator_drain, operator_kill, operator_acknowledge;

/* network.c */
http_handler_fn network_stats, network_network, network_peers, network_nodes, network_load;
http_handler_fn network_ping, network_healthz, network_readyz;
http_handler_fn network_openapi, network_problem, network_home;

/* page.c: the web pages and their files */
void page_open(struct backend *self);
void page_close(struct backend *self);
http_handler_fn page_show, page_asset;
bool page_is_wanted(const struct http_exchange *x); /* rather than text */

#endif
