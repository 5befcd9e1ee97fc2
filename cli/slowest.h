/* slowest: lists the slowest test modules in the report of an evaluation. Does no I/O. */
#ifndef CLI_SLOWEST_H
#define CLI_SLOWEST_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Appends the section "Slowest modules:" with up to three modules, the slowest first. Modules that
 * took less than 5 s are not listed. Appends nothing if the evaluation has at most three
 * modules. */
void slowest_put(const struct result *result, struct buf *out);

#endif
