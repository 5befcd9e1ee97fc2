/* time_left: how long an evaluation still takes, from what its modules have taken so far. Pure. */
#ifndef CLI_TIME_LEFT_H
#define CLI_TIME_LEFT_H

#include "cli/result.h"

/* Seconds that are left, `age_s` after the result was told; below 0 where nothing is known. A
 * module takes as long as the same one took in other projects, else as the mean of all. What is
 * left is shared among as many as run now. */
double time_left_seconds(const struct result *result, double age_s);

#endif
