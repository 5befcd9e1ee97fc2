/* first: the modules that a request wants to start first. Pure.
 *
 * They are named in the variable FIRST_VARIABLE, with ':' between their paths. A key of the
 * document would make nodes of earlier releases refuse the evaluation; a variable they ignore. */
#ifndef NODE_DOC_FIRST_H
#define NODE_DOC_FIRST_H

#include "node/doc/doc.h"
#include "proto/base/str.h"

#include <string.h>

#define FIRST_VARIABLE "TESTMESH_FIRST="

/* `variable` is NAME=VALUE. */
static inline bool first_is_variable(const char *variable)
{
    return str_starts_with(variable, FIRST_VARIABLE);
}

/* Always false with an instructor's rules: the order of files must not depend on the sender. */
static inline bool first_has(const struct doc_req *req, const char *path)
{
    size_t len = strlen(path);
    for (size_t i = 0; i < req->options.variables.count && !req->grading; i++) {
        const char *at = req->options.variables.items[i];
        for (at = first_is_variable(at) ? strchr(at, '=') : NULL; at; at = strchr(at + 1, ':'))
            if (strncmp(at + 1, path, len) == 0 && (at[len + 1] == ':' || at[len + 1] == '\0'))
                return true;
    }
    return false;
}

#endif
