#include "runner/intake/layout/fold.h"

#include <stdlib.h>
#include <string.h>

#include <utf8proc.h>

static utf8proc_int32_t to_lower(utf8proc_int32_t c, void *unused)
{
    (void)unused;
    return utf8proc_tolower(c);
}

static size_t copy(const char *text, char *out, size_t size)
{
    size_t len = strnlen(text, size - 1);
    memcpy(out, text, len);
    out[len] = '\0';
    return len;
}

/* Most names are plain. Returns 0 where one is not. */
static size_t fold_ascii(const char *path, char *out, size_t size)
{
    size_t len = 0;
    for (; path[len] && len + 1 < size; len++) {
        if ((unsigned char)path[len] >= 0x80)
            return 0;
        out[len] = path[len] >= 'A' && path[len] <= 'Z' ? (char)(path[len] | 0x20) : path[len];
    }
    out[len] = '\0';
    return len;
}

size_t fold_path(const char *path, char *out, size_t size)
{
    size_t len = fold_ascii(path, out, size);
    if (len > 0 || !path[0])
        return len;
    utf8proc_uint8_t *folded = NULL;
    utf8proc_ssize_t got = utf8proc_map_custom(
        (const utf8proc_uint8_t *)path, 0, &folded,
        UTF8PROC_NULLTERM | UTF8PROC_STABLE | UTF8PROC_DECOMPOSE, to_lower, NULL);
    len = copy(got >= 0 && (size_t)got < size ? (const char *)folded : path, out, size);
    free(folded);
    return len;
}
