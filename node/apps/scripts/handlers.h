/* handlers: the request handlers of the scripts application, for its route table in app.c. */
#ifndef NODE_APPS_SCRIPTS_HANDLERS_H
#define NODE_APPS_SCRIPTS_HANDLERS_H

#include "node/request/request.h"

/* execute.c, eval.c: scripts */
extern const struct http_form execute_form;
http_handler_fn execute_handle, eval_handle;
http_refuse_fn execute_refuse, eval_refuse;

#endif
