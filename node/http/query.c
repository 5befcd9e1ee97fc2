#include "node/http/query.h"

#include "proto/base/percent.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define UNKNOWN_SHOWN 8
#define NAME_SHOWN    40 /* bytes */

static void add(struct query *self, const char *text, size_t len)
{
    const char *equals = memchr(text, '=', len);
    size_t name_len = equals ? (size_t)(equals - text) : len;
    self->names[self->count] = self->text.len;
    percent_decode(text, name_len, true, &self->text);
    buf_putc(&self->text, '\0');
    self->values[self->count] = self->text.len;
    if (equals)
        percent_decode(equals + 1, len - name_len - 1, true, &self->text);
    buf_putc(&self->text, '\0');
    self->count++;
}

int query_parse(struct query *self, const char *text, struct err *err)
{
    while (*text) {
        size_t len = strcspn(text, "&");
        if (len > 0) {
            if (self->count == QUERY_PARAMS_MAX)
                return err_refuse(err, ERR_INVALID, "bad-query", "more than %d query parameters",
                                  QUERY_PARAMS_MAX);
            add(self, text, len);
        }
        text += len + (text[len] == '&');
    }
    return 0;
}

void query_fini(struct query *self)
{
    buf_fini(&self->text);
    self->count = 0;
}

const char *query_value(const struct query *self, const char *name)
{
    for (size_t i = 0; i < self->count; i++)
        if (strcmp(self->text.data + self->names[i], name) == 0)
            return self->text.data + self->values[i];
    return NULL;
}

static bool is_listed(const char *name, const char *list)
{
    while (*list) {
        size_t len = strcspn(list, ",");
        if (strncmp(name, list, len) == 0 && name[len] == '\0')
            return true;
        list += len + strspn(list + len, ", ");
    }
    return false;
}

void query_put_unknown(const struct query *self, const char *known, struct buf *out)
{
    size_t count = 0;
    for (size_t i = 0; i < self->count; i++) {
        const char *name = self->text.data + self->names[i];
        bool is_known = is_listed(name, known);
        bool is_first = query_value(self, name) == self->text.data + self->values[i];
        if ((is_known && is_first) || ++count > UNKNOWN_SHOWN)
            continue;
        buf_puts(out, count > 1 ? ", " : "");
        for (size_t j = 0; name[j] && j < NAME_SHOWN; j++)
            buf_putc(out, name[j] > ' ' && name[j] <= '~' ? name[j] : '?');
        buf_puts(out, is_known ? " (repeated)" : "");
    }
    if (count > UNKNOWN_SHOWN)
        buf_printf(out, " and %zu more", count - UNKNOWN_SHOWN);
    if (count > 0)
        buf_printf(out, "; known: %s", *known ? known : "none");
}

int query_int(const char *name, const char *text, int64_t min, int64_t max, int64_t *out,
              struct err *err)
{
    size_t sign = *text == '-';
    size_t digits = strspn(text + sign, "0123456789");
    errno = 0;
    long long value = strtoll(text, NULL, 10);
    if (digits == 0 || text[sign + digits] != '\0' || errno == ERANGE || value < min || value > max)
        return err_refuse(err, ERR_INVALID, "bad-query",
                          "'%s' in the query must be a whole number from %" PRId64 " to %" PRId64,
                          name, min, max);
    *out = value;
    return 0;
}
