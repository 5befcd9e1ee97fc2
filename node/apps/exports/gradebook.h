/* gradebook: marks as tables for spreadsheets, Moodle and Canvas. Pure. */
#ifndef NODE_APPS_EXPORTS_GRADEBOOK_H
#define NODE_APPS_EXPORTS_GRADEBOOK_H

#include "node/marks/matrix.h"
#include "node/marks/scores.h"

struct gradebook {
    const struct summary *summary;
    const struct matrix *matrix; /* NULL where no test is shown */
    const struct scores *scores; /* for comments; else may be NULL */
    uint32_t out_of;             /* the best mark, in hundredths */
    const char *column;          /* Canvas: the assignment's; NULL for the evaluation's name */
};

/* project, mark, passed, failed, errors, skipped, outcome, message; with a matrix a column a test.
 */
void gradebook_results(const struct gradebook *self, struct buf *to);

/* As Moodle's "Upload grading worksheet" reads it; with a matrix. Rows whose student's number is
 * not known have the project's name in its place. A mark that was given in Moodle after the
 * evaluation stays. Marks are capped at the maximum, because Moodle ignores higher ones. */
void gradebook_moodle(const struct gradebook *self, struct buf *to);

/* As the import of Canvas's gradebook reads it. */
void gradebook_canvas(const struct gradebook *self, struct buf *to);

#endif
