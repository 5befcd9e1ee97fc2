/* Searches requirements or an installer's output for a demand for pytest PYTEST_BOUND_MAJOR or
 * later, which testmesh is not tested with. */
#include "runner/env/pytest_bound.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define NAME    "pytest"
#define LETTERS "abcdefghijklmnopqrstuvwxyz0123456789"

/* Whether the version specifiers at `at`, just after the package's name, demand at least the bound.
 * pip writes " and " before the last specifier. */
static bool has_high_minimum(const char *at)
{
    if (*at == '[')
        at += strspn(at, LETTERS "[,-]");
    for (size_t len; (len = strspn(at, "<>=!~")) > 0;) {
        if (strchr(">=~", *at) != NULL && isdigit((unsigned char)at[len]) &&
            strtoul(at + len, NULL, 10) >= PYTEST_BOUND_MAJOR)
            return true;
        at += len + strspn(at + len, LETTERS ".*+");
        at += strncmp(at, " and ", 5) == 0 ? 5 : strspn(at, ", ");
    }
    return false;
}

bool pytest_bound_is_exceeded(const char *text)
{
    for (const char *at = text; (at = strstr(at, NAME)) != NULL; at += strlen(NAME))
        if ((at == text || isspace((unsigned char)at[-1])) && has_high_minimum(at + strlen(NAME)))
            return true;
    return false;
}
