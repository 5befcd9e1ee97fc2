/* login: what a form says of who wants to log in. Pure. */
#ifndef NODE_APPS_ACCOUNTS_LOGIN_H
#define NODE_APPS_ACCOUNTS_LOGIN_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdbool.h>

#define LOGIN_FIELD_MAX 4096 /* bytes of one field, and of a form that is encoded as a URL is */

enum login_field { LOGIN_NAME, LOGIN_PASSWORD, LOGIN_ENCODED, LOGIN_FIELDS };

struct login {
    struct buf fields[LOGIN_FIELDS]; /* LOGIN_ENCODED: "username=ana&password=…", if it came so */
};

/* Brings the fields into order once all of it is there. Errors: ERR_INVALID login-fields. */
int login_finish(struct login *self, struct err *err) ERR_CHECKED;

/* Wipes and frees. */
void login_fini(struct login *self);

#endif
