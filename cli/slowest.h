/* slowest: the modules that a long run waited for. Pure. */
#ifndef CLI_SLOWEST_H
#define CLI_SLOWEST_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Appends a section "Slowest modules:" with a line for each of the three that took longest, the
 * longest first. Nothing is slow that took less than 5 s, and nothing is compared where there are
 * not more than three. */
void slowest_put(const struct result *result, struct buf *out);

#endif
