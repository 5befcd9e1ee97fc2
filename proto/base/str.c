#include "proto/base/str.h"

#include "proto/base/mem.h"

#include <string.h>

bool str_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool str_ends_with(const char *text, const char *suffix)
{
    size_t len = strlen(text), suffix_len = strlen(suffix);
    return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

bool str_has_line(const char *text, const char *line)
{
    size_t len = strlen(line);
    for (const char *at = text; len > 0 && (at = strstr(at, line)) != NULL; at += len)
        if ((at == text || at[-1] == '\n') && at[len] == '\n')
            return true;
    return false;
}

char *str_dup_or_null(const char *text) { return text ? mem_strdup(text) : NULL; }

static const char *skip_range(const char *at, char low, char high)
{
    while (*at >= low && *at <= high)
        at++;
    return at;
}

/* Returns the end of the escape sequence at `at`. A string such as a window title ends with a bell,
 * or before the next sequence or line. */
static const char *skip_escape(const char *at)
{
    at++;
    if (*at && strchr("]PX^_", *at)) {
        at += strcspn(at, "\a\x1b\n");
        return at + (*at == '\a');
    }
    at = *at == '[' ? skip_range(at + 1, 0x20, 0x3f) : skip_range(at, 0x20, 0x2f);
    return at + (*at >= 0x30 && *at <= 0x7e);
}

char *str_strip_escapes(const char *bytes, size_t len)
{
    char *copy = memcpy(mem_new(len + 1), bytes, len), *to = copy;
    for (const char *at = copy; at < copy + len;) {
        if (*at == '\x1b') {
            at = skip_escape(at);
        } else {
            *to++ = *at != '\0' ? *at : ' ';
            at++;
        }
    }
    *to = '\0';
    return copy;
}

int str_compare_items(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}
