/* time_left: estimates how long a running evaluation will still take, for the progress line. Does
 * no I/O. */
#ifndef CLI_TIME_LEFT_H
#define CLI_TIME_LEFT_H

#include "cli/result.h"

/* Returns the estimated seconds left, `age_s` seconds after `result` was received, or a negative
 * number if no module has finished. A module is expected to take its mean time in other projects,
 * or else the mean of all finished modules. The remaining work is divided by the number of modules
 * that are running now. */
double time_left_seconds(const struct result *result, double age_s);

#endif
