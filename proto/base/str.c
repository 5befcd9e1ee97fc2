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

int str_compare_items(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}
