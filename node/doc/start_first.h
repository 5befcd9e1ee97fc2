/* start_first: the test modules that a client wants to start before the others. The pytest plugin
 * names them, and the evaluation's leader asks here when it queues the modules.
 *
 * The paths travel in an environment variable of the request, with ':' between them. */
#ifndef NODE_DOC_START_FIRST_H
#define NODE_DOC_START_FIRST_H

#include "node/doc/doc.h"
#include "proto/base/str.h"

#include <string.h>

#define START_FIRST_VARIABLE "TESTMESH_FIRST="

/* Says whether `variable`, which has the form NAME=VALUE, is the variable with the paths. */
static inline bool start_first_is_variable(const char *variable)
{
    return str_starts_with(variable, START_FIRST_VARIABLE);
}

/* Says whether the module at `path` should start first. This is always false if the request has an
 * instructor's rules, because the order of files must then not depend on the sender. */
static inline bool start_first_has_module(const struct doc_req *req, const char *path)
{
    size_t len = strlen(path);
    for (size_t i = 0; i < req->options.variables.count && !req->grading; i++) {
        const char *at = req->options.variables.items[i];
        for (at = start_first_is_variable(at) ? strchr(at, '=') : NULL; at;
             at = strchr(at + 1, ':'))
            if (strncmp(at + 1, path, len) == 0 && (at[len + 1] == ':' || at[len + 1] == '\0'))
                return true;
    }
    return false;
}

#endif
