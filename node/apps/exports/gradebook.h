/* gradebook: writes an evaluation's marks as CSV, for spreadsheets, Moodle and Canvas. Pure. */
#ifndef NODE_APPS_EXPORTS_GRADEBOOK_H
#define NODE_APPS_EXPORTS_GRADEBOOK_H

#include "node/marks/gaps.h"
#include "node/marks/matrix.h"
#include "node/marks/scores.h"
#include "proto/base/clock.h"
#include "proto/base/err.h"

struct gradebook {
    const struct summary *summary;
    const struct matrix *matrix; /* the outcome of each test; NULL if no test is shown */
    const struct scores *scores; /* required with `matrix` */
    uint32_t out_of;             /* the best mark, in hundredths */
    const char *column; /* Canvas: the title of the marks' column; NULL: the evaluation's name */
    /* Moodle skips a row whose date is older than the student's grade or comment. */
    char exported_at[CLOCK_TEXT];
    /* For the table of points: the subject of the review, and a random id other than 0. */
    uint64_t subject;
    uint32_t export_id;
};

/* Sets `exported_at`, in a form that Moodle reads in any language. */
void gradebook_set_time(struct gradebook *self, uint64_t wall_ms);

/* A platform would replace newer marks by those of a stale node. Errors: ERR_CONFLICT
 * "stale-marks", unless `is_forced`. */
int gradebook_check_gaps(struct gaps gaps, bool is_forced, struct err *err) ERR_CHECKED;

/* Writes the columns project, mark, passed, failed, errors, skipped, outcome and message. With a
 * matrix, a column for each test follows. An assignment's table ends with late_days. */
void gradebook_results(const struct gradebook *self, struct buf *to);

/* Writes a table for Moodle's "Upload grading worksheet"; needs a matrix. A student without a known
 * number is identified by name. A row with a mark overrides the grade and comment that were typed
 * in Moodle; any other row has no date, so that they stay.
 * Marks are capped at the maximum, because Moodle ignores higher ones. */
void gradebook_moodle(const struct gradebook *self, struct buf *to);

/* Writes a table for the import of Canvas's gradebook. It omits the projects without a mark, since
 * an empty cell would erase a grade. */
void gradebook_canvas(const struct gradebook *self, struct buf *to);

#endif
