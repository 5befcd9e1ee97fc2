/* sheet: reads an uploaded CSV table, such as a worksheet or roster, and writes it back with some
 * cells changed and every other byte preserved. Pure.
 *
 * The file is in UTF-8, or in UTF-16 with a byte order mark. The separator (comma, semicolon, tab
 * or bar) is detected, and Excel's first line "sep=;" is understood. Headings and empty rows may
 * precede the row of column titles. */
#ifndef NODE_APPS_EXPORTS_SHEET_H
#define NODE_APPS_EXPORTS_SHEET_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stddef.h>
#include <stdint.h>

#define SHEET_BYTES_MAX ((size_t)1 << 20) /* some 9,000 students */
#define SHEET_NONE      SIZE_MAX          /* no column; its cells are empty */

/* The format of the message that refuses a table in another encoding. */
#define SHEET_NOT_UTF8 "line %zu of the file is not UTF-8; save it as CSV UTF-8"

struct sheet_cell {
    size_t at, end;   /* its range in the text, including quotes */
    const char *text; /* UTF-8, without quotes and surrounding whitespace */
    bool is_quoted;
};

struct sheet_row {
    size_t first, count; /* its cells */
};

struct sheet_change {
    size_t row, column;
    char *text;
};

struct sheet {
    const uint8_t *bytes; /* borrowed */
    size_t len;
    struct buf text; /* the decoded bytes, which have no zeros */
    char separator;
    struct sheet_cell *cells;
    size_t cell_count;
    size_t cell_capacity;
    struct sheet_row *rows;
    size_t row_count;
    size_t row_capacity;
    size_t head; /* the row of column titles; data follows it */
    char *texts;
    struct sheet_change *changes;
    size_t change_count;
    size_t change_capacity;
};

/* Whether the bytes begin like a spreadsheet program's own file, or like another zip. */
bool sheet_is_workbook(const void *bytes, size_t len);

/* Parses `bytes`, which `out` borrows. Errors: ERR_UNPROCESSABLE "worksheet-table" if they are no
 * table or in another encoding, ERR_TOO_LARGE "field-too-large". On failure there is nothing to
 * free. */
int sheet_read(struct sheet *out, const void *bytes, size_t len, struct err *err) ERR_CHECKED;
void sheet_fini(struct sheet *self);
#define owned_sheet __attribute__((cleanup(sheet_fini))) struct sheet

/* Returns the text of a cell, "" where the row has none. Borrowed. */
const char *sheet_text(const struct sheet *self, size_t row, size_t column);
size_t sheet_columns(const struct sheet *self); /* the number of cells in the row of titles */

/* Returns the first column with this title in any case of ASCII, or SHEET_NONE. */
size_t sheet_find_title(const struct sheet *self, const char *title);

/* Records a copy of a cell's new text for sheet_write(). Call it at most once for each cell. */
void sheet_set(struct sheet *self, size_t row, size_t column, const char *text);

/* Appends the table with the changes, in the file's encoding. */
void sheet_write(struct sheet *self, struct buf *to);

/* Likewise, but with only the rows that `has_row` marks, the columns up to `last`, and the column
 * `also`. The row of titles always stays. Only cells of `also` may have been changed. */
void sheet_write_part(struct sheet *self, const bool *has_row, size_t last, size_t also,
                      struct buf *to);

#endif
