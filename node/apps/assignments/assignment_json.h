/* assignment_json: assignments and attempts as the staff and as a student see them. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_ASSIGNMENT_JSON_H
#define NODE_APPS_ASSIGNMENTS_ASSIGNMENT_JSON_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"

struct assignment_shown {
    const struct ledger *ledger;
    const struct doc *review; /* node/marks/review.h; or NULL */
    enum summary_status tests_status;
    struct gap_causes causes;
    uint64_t now_ms;   /* wall clock */
    const char *older; /* as in struct edits, but borrowed */
};

/* Each writes fields of an open object. */

/* All but the students. */
void assignment_json_head(const struct assignment_shown *self, struct json_out *out);

/* "warnings", and "students": all of them, or one with all attempts. */
void assignment_json_students(const struct assignment_shown *self, const struct ledger_row *only,
                              struct json_out *out);

/* For the student of `row`: no result of a hidden test before the marks are published, and nothing
 * about anybody else. */
void assignment_json_page(const struct assignment_shown *self, const struct ledger_row *row,
                          uint64_t now_ms, struct json_out *out);
void assignment_json_receipt(const struct ledger *ledger, const struct ledger_row *row,
                             const struct ledger_attempt *attempt, struct json_out *out);

#endif
