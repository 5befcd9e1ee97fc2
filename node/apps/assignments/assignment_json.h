/* assignment_json: writes the JSON responses about assignments and attempts, for the staff and for
 * a student. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_ASSIGNMENT_JSON_H
#define NODE_APPS_ASSIGNMENTS_ASSIGNMENT_JSON_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"

/* The inputs of a response, all borrowed. The ledger has each student's attempts. */
struct assignment_shown {
    const struct ledger *ledger;
    const struct doc *review; /* the document with the adjusted marks; or NULL */
    enum summary_status tests_status;
    struct gap_causes causes;
    uint64_t now_ms; /* wall clock */
};

/* Each function writes fields into an open object. */

/* Writes the settings, the tests and the counts, but not the students. */
void assignment_json_head(const struct assignment_shown *self, struct json_out *out);

/* Writes "warnings" and "students": all students, or the student `only` with all attempts.
 * `of_tests` is no_mark_text_of_tests(). */
void assignment_json_students(const struct assignment_shown *self, const char *of_tests,
                              const struct ledger_row *only, struct json_out *out);

/* Writes the page of the student of `row`. It has nothing about other students, and no result of a
 * hidden test before the marks are published. */
void assignment_json_page(const struct assignment_shown *self, const struct ledger_row *row,
                          uint64_t now_ms, struct json_out *out);
/* Writes one attempt as its student may see it. */
void assignment_json_receipt(const struct ledger *ledger, const struct ledger_row *row,
                             const struct ledger_attempt *attempt, struct json_out *out);

#endif
