/* recipes: how the projects of a result were set up, in one line. Pure. */
#ifndef CLI_RECIPES_H
#define CLI_RECIPES_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Appends the most common recipe; nothing if no project has one. */
void recipes_put(const struct result *result, struct buf *out);

#endif
