/* told: reads the points, visibility and title from the stored JSON record of a test case. Tests
 * report them if they use a format, that is, the conventions of another autograder. Pure. */
#ifndef NODE_MARKS_TOLD_H
#define NODE_MARKS_TOLD_H

#include "proto/base/credit.h"
#include "proto/base/json.h"

/* Returns the reported points and visibility; all zero if the test reported none. */
struct credit told_credit(const json_t *record);

/* Returns "1.2 Adds numbers", owned; NULL for a test that has neither a title nor a number. `name`
 * stands in for a missing title. */
char *told_title(const json_t *record, const char *name);

#endif
