#include "node/apps/accounts/login.h"

#include "node/http/query.h"
#include "proto/base/percent.h"

#include <string.h>

static void wipe_buffer(struct buf *text)
{
    if (text->data)
        explicit_bzero(text->data, text->capacity);
    buf_fini(text);
}

void login_fini(struct login *self)
{
    for (size_t i = 0; i < LOGIN_FIELDS; i++)
        wipe_buffer(&self->fields[i]);
}

static void copy_field(struct buf *to, const struct query *from, const char *name)
{
    const char *value = query_value(from, name);
    if (value && to->len == 0) {
        buf_reserve(to, strlen(value) + 1); /* a reallocation would leave an unwiped copy */
        buf_puts(to, value);
    }
}

static int decode_form(struct login *self, struct err *err)
{
    const struct buf *encoded = &self->fields[LOGIN_ENCODED];
    const char *text = buf_str(encoded);
    struct query query = {0};
    if (strlen(text) != encoded->len || !percent_decode(text, encoded->len, false, NULL))
        return err_refuse(err, ERR_INVALID, "login-fields", "the form is not URL-encoded");
    /* Reserve all space at once, so that no reallocation leaves a copy of the password. */
    buf_reserve(&query.text, encoded->len + (size_t)2 * QUERY_PARAMS_MAX + 2);
    int rc = query_parse(&query, text, err);
    copy_field(&self->fields[LOGIN_NAME], &query, "username");
    copy_field(&self->fields[LOGIN_PASSWORD], &query, "password");
    wipe_buffer(&query.text);
    return rc;
}

int login_finish(struct login *self, struct err *err)
{
    if (self->fields[LOGIN_ENCODED].len > 0 && decode_form(self, err))
        return (int)err->code;
    for (size_t i = LOGIN_NAME; i <= LOGIN_PASSWORD; i++)
        if (self->fields[i].len == 0 || strlen(buf_str(&self->fields[i])) != self->fields[i].len)
            return err_refuse(err, ERR_INVALID, "login-fields",
                              "the form must have the fields \"username\" and \"password\"");
    return 0;
}
