/* login: holds and validates the user name and password of the form of POST /token. Pure. */
#ifndef NODE_APPS_ACCOUNTS_LOGIN_H
#define NODE_APPS_ACCOUNTS_LOGIN_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#define LOGIN_FIELD_MAX 4096 /* bytes of one field, and of a whole URL-encoded form */

enum login_field { LOGIN_NAME, LOGIN_PASSWORD, LOGIN_ENCODED, LOGIN_FIELDS };

struct login {
    struct buf fields[LOGIN_FIELDS]; /* LOGIN_ENCODED holds a raw "username=ana&password=…" */
};

/* Call it when the body is complete. Decodes a URL-encoded form, and checks that the name and the
 * password are present. Errors: ERR_INVALID login-fields. */
int login_finish(struct login *self, struct err *err) ERR_CHECKED;

/* Wipes and frees. */
void login_fini(struct login *self);

#endif
