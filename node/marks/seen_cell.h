/* seen_cell: the cell "seen" of a row in the table of points. It records the values that the row
 * had when it was exported, so that an import can tell edited cells from outdated ones. Pure.
 *
 * The cell is "s", the id of the export in 8 hex digits, and 12 hex digits for each filled cell: 6
 * for its place, and 6 for the digest of its value. A place stands for the class, the student and
 * the column. Rows and columns may therefore move, and a cell that was copied from another class or
 * student only says that its author saw no values. */
#ifndef NODE_MARKS_SEEN_CELL_H
#define NODE_MARKS_SEEN_CELL_H

#include "proto/base/buf.h"

#include <stdint.h>

#define SEEN_EMPTY 0 /* the digest of an empty value, and of no other */

struct seen_place {
    uint64_t subject; /* of the review */
    const char *project;
    uint64_t criterion; /* its id */
    bool is_comment;
};

/* Returns the digest of a comment, or of a number from criteria_put_number(). It ignores the
 * changes of a round trip through a spreadsheet, such as other line ends. */
uint32_t seen_cell_digest(const char *value);

/* Write a cell: seen_cell_begin(), and then seen_cell_add() for each value. `table` is not 0. */
void seen_cell_begin(uint32_t table, struct buf *to);
void seen_cell_add(struct seen_place place, const char *value, struct buf *to);

/* Returns the id of the cell's export, or 0 if the cell is malformed. */
uint32_t seen_cell_table(const char *cell);

/* Returns the digest that a well-formed cell has for a place, or SEEN_EMPTY. */
uint32_t seen_cell_find(const char *cell, struct seen_place place);

#endif
