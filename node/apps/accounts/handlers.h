/* handlers: the request handlers of the accounts application, for its route table in app.c. */
#ifndef NODE_APPS_ACCOUNTS_HANDLERS_H
#define NODE_APPS_ACCOUNTS_HANDLERS_H

#include "node/request/request.h"

/* users.c, login_routes.c, rooms.c, sign_in.c: accounts */
extern const struct http_form login_form;
http_handler_fn users_create, users_show, users_revoke, users_list, users_change, users_delete;
http_handler_fn login_handle, login_change_password;
http_handler_fn rooms_show, rooms_change, rooms_run;
http_handler_fn sign_in_show, sign_in, sign_out;
void rooms_put(const struct doc *doc, const char *name, struct json_out *out);

#endif
