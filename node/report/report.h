/* report: the routes that read evaluations and searches. Each request_doc_fn below is `with_doc` of
 * a row in the route table, so the request's access has been checked. */
#ifndef NODE_REPORT_REPORT_H
#define NODE_REPORT_REPORT_H

#include "node/request/request.h"

/* report.c: creates and frees `backend->reports`. The pool must have stopped before the second. */
void reports_open(struct backend *backend);
void reports_close(struct backend *backend);

/* Responds to all requests that wait for an evaluation, and ends all event streams. */
void reports_drain(struct backend *backend);

http_handler_fn listing_show;   /* GET /evaluation */
request_doc_fn evaluation_show; /* also of a search */
request_doc_fn events_show;     /* also of a search */
request_doc_fn details_show;    /* .../tests */
request_doc_fn flaky_show;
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
