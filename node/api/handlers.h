/* handlers: the HTTP handlers that node/api/ defines for the route table in routes.c. The handlers
 * that read and create evaluations are in node/report/ and node/submit/. */
#ifndef NODE_API_HANDLERS_H
#define NODE_API_HANDLERS_H

#include "node/request/request.h"

/* cancel.c: DELETE of an evaluation or a stress test. cancel_handle() checks the query and looks up
 * the document, which cancel_or_purge() then receives. */
http_handler_fn cancel_handle;
request_doc_fn cancel_or_purge;
/* Says whether the request only cancels, and deletes nothing. */
bool cancel_keeps_data(const struct http_exchange *x);

/* handed_back.c */
request_doc_fn handed_back_store;

/* operator.c: the routes that need the operator's token. */
http_handler_fn operator_join, operator_drain, operator_kill, operator_retire, operator_acknowledge;
http_handler_fn leave_and_report;

/* network.c: the state of the node and the mesh, health checks, and the API's own description. */
http_handler_fn network_network, network_peers, network_nodes, network_load;
http_handler_fn network_ping, network_healthz, network_readyz;
http_handler_fn network_openapi, network_problem, network_home;

/* stats.c: the totals and the load of the mesh. */
http_handler_fn stats_show;
/* Writes "load", the sums over all live nodes. */
void stats_put_load(struct json_out *out, const struct backend *backend);
/* Writes "advice" while a living member runs another release. */
void stats_put_upgrade(struct json_out *out, const struct backend *backend);

/* page.c: the web pages and their assets. The first two functions create and free `self->pages`. */
void page_open(struct backend *self);
void page_close(struct backend *self);
http_handler_fn page_show, page_asset;
/* Returns whether the client accepts HTML, as a browser does. */
bool page_is_wanted(const struct http_exchange *x);

#endif
