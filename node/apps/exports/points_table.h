/* points_table: the table of points by hand, with a row for each student and two columns for each
 * criterion: its points and its comment. The last column is "seen" (node/marks/seen_cell.h). The
 * table is written for a spreadsheet, and read back as the spreadsheet saves it. Pure. */
#ifndef NODE_APPS_EXPORTS_POINTS_TABLE_H
#define NODE_APPS_EXPORTS_POINTS_TABLE_H

#include "node/apps/exports/gradebook.h"
#include "node/marks/criteria.h"
#include "node/marks/names.h"
#include "proto/base/opt.h"

/* Appends the table. The summary must have criteria. */
void points_table_write(const struct gradebook *gradebook, struct buf *to);

/* Takes the cells of the student with this index in `names`, as a request for points_change() that
 * may also have "attempt". Returns 0, or an error. */
typedef int points_table_row_fn(void *arg, size_t student, const json_t *request, struct err *err);

struct points_table_reader {
    const struct criteria *criteria;
    struct names *names; /* of the students */
    points_table_row_fn *on_row;
    void *arg;
    size_t rows;            /* output: the rows that had points or comments */
    struct opt_list *notes; /* output: about columns that were not read */
};

/* Calls `on_row` for each row with points or comments, and stops at the first wrong row. Errors:
 * ERR_UNPROCESSABLE bad-points, which names the row. */
int points_table_read(struct points_table_reader *self, const void *bytes, size_t len,
                      struct err *err) ERR_CHECKED;

#endif
