/* case_credit: reads the points, visibility and title from the stored JSON record of a test case.
 * Tests report them if they use a format, that is, the conventions of another autograder. Pure. */
#ifndef NODE_MARKS_CASE_CREDIT_H
#define NODE_MARKS_CASE_CREDIT_H

#include "proto/base/credit.h"
#include "proto/base/json.h"

/* Returns the reported points and visibility; all zero if the test reported none. */
struct credit case_credit_read(const json_t *record);

/* Returns "1.2 Adds numbers", owned; NULL for a test that has neither a title nor a number. `name`
 * stands in for a missing title. */
char *case_credit_title(const json_t *record, const char *name);

#endif
