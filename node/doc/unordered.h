/* unordered: with `-n 2` or more, `pytest --mesh` says that no test needs the tests before it. It
 * does so in a variable of the request. */
#ifndef NODE_DOC_UNORDERED_H
#define NODE_DOC_UNORDERED_H

#include "node/doc/doc.h"

#include <string.h>

static inline bool unordered_is_variable(const char *definition)
{
    return strcmp(definition, "TESTMESH_UNORDERED=1") == 0;
}

static inline bool unordered_is_asked(const struct doc_options *options)
{
    for (size_t i = 0; i < options->variables.count; i++)
        if (unordered_is_variable(options->variables.items[i]))
            return true;
    return false;
}

#endif
