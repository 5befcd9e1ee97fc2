/* uv_version: the oldest uv that is tested. A node depends on uv's options and on the wording of
 * its errors. */
#ifndef BASE_UV_VERSION_H
#define BASE_UV_VERSION_H

#include <stdbool.h>
#include <string.h>

#define UV_VERSION_TESTED "0.13.9" /* as in deps/python-tools.txt */
#define UV_VERSION_WARNING                                                                         \
    "this uv is older than the tested " UV_VERSION_TESTED                                          \
    ", so installations may fail: upgrade it (pip install --upgrade uv)"

/* `line` is the output of `uv --version`. */
static inline bool uv_version_is_old(const char *line)
{
    return strverscmp(line, "uv " UV_VERSION_TESTED) < 0;
}

#endif
