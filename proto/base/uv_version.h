/* uv_version: the oldest tested version of uv, the installer of Python packages. A node depends on
 * uv's options and on the wording of its errors, so it and `testmesh doctor` warn of an older
 * one. */
#ifndef BASE_UV_VERSION_H
#define BASE_UV_VERSION_H

#include <string.h>

#define UV_VERSION_TESTED "0.14.1" /* as in deps/python-tools.txt */
#define UV_VERSION_WARNING                                                                         \
    "this uv is older than the tested " UV_VERSION_TESTED                                          \
    ", so installations may fail: upgrade it (pip install --upgrade uv)"

/* Returns whether `line`, the output of `uv --version`, names an older version than the tested
 * one. */
static inline bool uv_version_is_old(const char *line)
{
    return strverscmp(line, "uv " UV_VERSION_TESTED) < 0;
}

#endif
