/* report: the handlers that read evaluations and searches (stress tests), for the table in
 * node/api/routes.c. Each request_doc_fn is called after the document has been looked up and the
 * sender's access to it has been checked. */
#ifndef NODE_REPORT_REPORT_H
#define NODE_REPORT_REPORT_H

#include "node/request/request.h"

/* Create and free `backend->reports`. The pool must have stopped before reports_close(). */
void reports_open(struct backend *backend);
void reports_close(struct backend *backend);

/* Responds to all requests that wait for an evaluation, and ends all event streams. */
void reports_drain(struct backend *backend);

http_handler_fn listing_show;   /* GET /evaluation */
request_doc_fn evaluation_show; /* GET /evaluation/<id> and /stress/<id> */
request_doc_fn events_show;     /* .../events, below both of these */
request_doc_fn details_show;    /* .../tests */
request_doc_fn flaky_show;
request_doc_fn history_show;
request_doc_fn matrix_show;
request_doc_fn timing_timeline;
request_doc_fn timing_bottleneck;
request_doc_fn sources_show;
request_doc_fn code_list;
request_doc_fn code_show;
request_doc_fn logs_module;
request_doc_fn logs_files;
request_doc_fn logs_set_up;
request_doc_fn logs_recipe;

#endif
