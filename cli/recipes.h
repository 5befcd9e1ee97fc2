/* recipes: prints the line of a report that says how the projects were set up for their tests. The
 * node describes each project's setup in one line, its recipe. Does no I/O. */
#ifndef CLI_RECIPES_H
#define CLI_RECIPES_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Appends the most common recipe; nothing if no project has one. */
void recipes_put(const struct result *result, struct buf *out);

#endif
