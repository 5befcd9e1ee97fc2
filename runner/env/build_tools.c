/* Looks for the compilers and for Python.h, and names the Debian packages of the missing ones. */
#include "runner/env/build_tools.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/env/python_installed.h"
#include "runner/languages/languages.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static const char *separator(const struct buf *list) { return list->len > 0 ? ", " : ""; }

static void put_missing_compilers(struct buf *out)
{
    size_t count;
    const struct language *languages = language_all(&count);
    for (size_t i = 0; i < count; i++) {
        const char *const *command = languages[i].compiler;
        if (command && !language_is_installed(&languages[i]))
            buf_printf(out, "%sthe compiler %s (package %s)", separator(out), *command, *command);
    }
}

static void put_missing_headers(const struct python *python, struct buf *out)
{
    if (file_exists(python->header))
        return;
    owned_mem char *system = realpath(PYTHON_SYSTEM, NULL);
    buf_printf(out, "%sthe headers of Python %s ", separator(out), python->version);
    if (system && strcmp(python->executable, system) == 0)
        buf_puts(out, "(package python3-dev)");
    else if (strcmp(python->base_prefix, "/usr") == 0)
        buf_printf(out, "(package %s-dev)", strrchr(python->executable, '/') + 1);
    else
        buf_printf(out, "(%s)", python->header);
}

char *build_tools_find_missing(const struct python *pythons, size_t count)
{
    assert(pythons || count == 0);
    owned_buf missing = BUF_INIT;
    put_missing_compilers(&missing);
    for (size_t i = 0; i < count; i++)
        put_missing_headers(&pythons[i], &missing);
    return missing.len > 0 ? buf_steal(&missing) : NULL;
}

char *build_tools_check(const char *name)
{
    struct err err = ERR_INIT;
    owned_mem char *warning = NULL;
    owned_buf skipped = BUF_INIT;
    size_t count = 0;
    struct python *all = python_probe_all(&name, name != NULL, (uid_t)-1, &count, &warning, &err);
    if (all && !name)
        python_add_installed(&all, &count, &(struct python_private){0}, false, &skipped);
    char *missing = build_tools_find_missing(all, count);
    python_free_all(all, count);
    return missing;
}
