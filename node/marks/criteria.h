/* criteria: the parts of a mark, each with its maximum number of points. One is "tests"; the staff
 * give the points of the others by hand (points.h). The review (review.h) stores all criteria as
 * one fact. Values named `_e5` are in 1/100,000 of a point. Pure. */
#ifndef NODE_MARKS_CRITERIA_H
#define NODE_MARKS_CRITERIA_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

#define CRITERIA_MAX         50
#define CRITERION_NAME_MAX   60 /* bytes */
#define CRITERION_MAX_POINTS 10000

#define CRITERION_COMMENT " comment" /* follows a criterion's name in the title of a column */

struct review_change;

struct criterion {
    char name[CRITERION_NAME_MAX + 1];
    uint64_t id; /* criterion_id() of the name */
    uint32_t max_e5;
};

/* The share of the tests in a mark. Both are 0 without criteria. */
struct criteria_weight {
    uint64_t tests_e5, all_e5;
};

/* A zeroed value means that there are no criteria. */
struct criteria {
    struct criterion items[CRITERIA_MAX];
    size_t count;
    size_t tests; /* the index of "tests" */
    struct criteria_weight weight;
    char by[DOC_BY_MAX + 1]; /* the user who set them; "" for an anonymous request */
    uint64_t at_ms;          /* the wall time of that */
};

/* Identifies a name, whatever its letter case and accents. */
uint64_t criterion_id(const char *name);

/* Returns the criterion of this name (borrowed), or NULL. */
const struct criterion *criteria_named(const struct criteria *self, const char *name);

/* Parses a number of points from 0 to `max_e5`: a JSON number, or a string such as "3.5" or "3,5".
 * Rounds to five decimals. */
bool criteria_read_number(const json_t *value, uint32_t max_e5, uint32_t *out_e5);

/* Appends "3.5" for 350,000. */
void criteria_put_number(uint64_t points_e5, struct buf *to);

/* Parses {"criteria": [{"name": "tests", "max": 10}, …]}. Errors: ERR_UNPROCESSABLE bad-criteria.
 */
int criteria_read(struct criteria *out, const json_t *request, struct err *err) ERR_CHECKED;

/* Reads the criteria of a review, which may be NULL. Returns false, and zeroes `out`, if it has
 * none. */
bool criteria_find(struct criteria *out, const struct doc *review);

/* Refuses if `self` is NULL or has no criteria. Errors: ERR_CONFLICT no-criteria. */
int criteria_require(const struct criteria *self, struct err *err) ERR_CHECKED;

/* Adds the fact that replaces the criteria of `review` with `self`. `by` may be NULL. */
void criteria_store(const struct criteria *self, const struct doc *review, const char *by,
                    uint64_t now_ms, struct review_change *out);

/* Writes the field "criteria" of an open object, and with `has_author` also "criteria_changed". */
void criteria_put(const struct criteria *self, bool has_author, struct json_out *out);

/* Returns the part of an amount of the tests' mark that reaches the total, rounded towards 0.
 * Without criteria, that is all of it. */
int64_t criteria_weigh(struct criteria_weight weight, int64_t amount);

#endif
