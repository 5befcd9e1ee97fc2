/* gradebook: writes an evaluation's marks as CSV, for spreadsheets, Moodle and Canvas. Pure. */
#ifndef NODE_APPS_EXPORTS_GRADEBOOK_H
#define NODE_APPS_EXPORTS_GRADEBOOK_H

#include "node/marks/matrix.h"
#include "node/marks/scores.h"

struct gradebook {
    const struct summary *summary;
    const struct matrix *matrix; /* the outcome of each test; NULL if no test is shown */
    const struct scores *scores; /* required with `matrix` */
    uint32_t out_of;             /* the best mark, in hundredths */
    const char *column; /* Canvas: the title of the marks' column; NULL: the evaluation's name */
};

/* Writes the columns project, mark, passed, failed, errors, skipped, outcome and message. With a
 * matrix, a column for each test follows. */
void gradebook_results(const struct gradebook *self, struct buf *to);

/* Writes a table for Moodle's "Upload grading worksheet"; needs a matrix. A student without a known
 * number is identified by name. Moodle keeps a mark that was given there after the evaluation.
 * Marks are capped at the maximum, because Moodle ignores higher ones. */
void gradebook_moodle(const struct gradebook *self, struct buf *to);

/* Writes a table for the import of Canvas's gradebook. */
void gradebook_canvas(const struct gradebook *self, struct buf *to);

#endif
