/* opt_row: what the parts of opt share. Not for others. */
#ifndef BASE_OPT_ROW_H
#define BASE_OPT_ROW_H

#include "proto/base/opt.h"

/* Where a value came from. */
struct opt_place {
    const char *text; /* stands before the value in an error: "--slots " */
    bool one_item;    /* a list's value is one item, not several with commas */
};

/* Reads `text` into the row's member of `target`; a list grows. Errors: ERR_INVALID. */
int opt_row_set(const struct opt_row *row, const struct opt_place *place, const char *text,
                void *target, struct err *err) ERR_CHECKED;

/* Appends a value as one short line: a terminal must not obey what a stranger wrote. */
void opt_show_value(const char *value, struct buf *out);

/* Appends a row's number the short way: 512M, 5m. */
void opt_show_number(const struct opt_row *row, int64_t value, struct buf *out);

/* Appends what numbers a row takes: "1 to 512", "at least 1M", "at most 1h". */
void opt_show_bounds(const struct opt_row *row, struct buf *out);

/* A bool that is on by default is shown in the form that changes something: --no-wait. A letter
 * always means yes, so it never stands beside that form. */
bool opt_is_on(const struct opt_row *row);

/* Appends "-n, --node URL". */
void opt_show_flag(const struct opt_row *row, struct buf *out);

/* Appends the sentence and what is known besides: "Modules at once (1 to 512; default 4; $NAME)".
 */
void opt_describe(const struct opt_row *row, struct buf *out);

/* Appends the table's examples as whole command lines, indented. */
void opt_show_examples(const struct opt_table *table, struct buf *out);

#endif
