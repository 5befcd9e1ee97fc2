/* handlers: the small routes. Routes of evaluations are in node/report/ and node/submit/. */
#ifndef NODE_API_HANDLERS_H
#define NODE_API_HANDLERS_H

#include "node/request/request.h"

/* cancel.c: DELETE of an evaluation or a search */
http_handler_fn cancel_handle;
request_doc_fn cancel_or_purge;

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
