/* Parses a line such as "TOKEN scope=submit,read name=Ana Silva". Values may contain spaces, so the
 * line is split only where a known key is followed by "=" or ":". */
#include "proto/base/token_line.h"

#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/scopes.h"
#include "proto/base/tokens.h"
#include "proto/base/utf8.h"

#include <string.h>
#include <strings.h>

#define WHITESPACE " \t"

struct field {
    const char *start; /* the whitespace before its key; the end of the line if there is no field */
    const char *value; /* NULL if there is no field */
    bool is_name;
};

static struct field find_field(const char *text)
{
    static const char *const keys[] = {"name", "scopes", "scope"};
    for (; *(text += strcspn(text, WHITESPACE)); text++) {
        for (size_t i = 0; i < countof(keys); i++) {
            if (strncasecmp(text + 1, keys[i], strlen(keys[i])) != 0)
                continue;
            const char *sign = text + 1 + strlen(keys[i]);
            sign += strspn(sign, WHITESPACE);
            if (*sign == '=' || *sign == ':')
                return (struct field){.start = text, .value = sign + 1, .is_name = i == 0};
        }
    }
    return (struct field){.start = text};
}

static int read_name(struct token_line *out, const char *name, struct err *err)
{
    size_t len = strlen(name);
    bool is_valid = len > 0 && len <= TOKEN_NAME_MAX && utf8_is_valid(name, len);
    for (size_t i = 0; i < len; i++)
        is_valid = is_valid && (unsigned char)name[i] >= ' ' && name[i] != '=';
    if (!is_valid)
        return err_set(err, ERR_INVALID, "a name must be text of 1 to %d bytes, without \"=\"",
                       TOKEN_NAME_MAX);
    memcpy(out->name, name, len + 1);
    return 0;
}

static int read_scopes(struct token_line *out, const char *list, struct err *err)
{
    unsigned scopes = scopes_read(list);
    out->scopes |= scopes;
    return scopes ? 0 : err_set(err, ERR_INVALID, "unknown scope; the scopes are " SCOPE_NAMES);
}

int token_line_read(struct token_line *out, const char *line, struct err *err)
{
    struct field field = find_field(line);
    size_t len = (size_t)(field.start - line);
    token_narrow(&line, &len);
    *out = (struct token_line){.token = mem_strndup(line, len)};
    while (field.value) {
        struct field next = find_field(field.value);
        len = (size_t)(next.start - field.value);
        saved_unquote(&field.value, &len);
        owned_mem char *value = mem_strndup(field.value, len);
        if (field.is_name ? read_name(out, value, err) : read_scopes(out, value, err))
            return err->code;
        field = next;
    }
    if (!out->scopes)
        out->scopes = SCOPES_STAFF;
    return 0;
}

void token_line_fini(struct token_line *self)
{
    if (self->token)
        explicit_bzero(self->token, strlen(self->token));
    mem_free_at(&self->token);
}
