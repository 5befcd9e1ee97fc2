/* csv: writes tables (RFC 4180) for spreadsheets and gradebooks, cell by cell. Pure. */
#ifndef NODE_APPS_EXPORTS_CSV_H
#define NODE_APPS_EXPORTS_CSV_H

#include "proto/base/buf.h"

#include <stddef.h>
#include <stdint.h>

struct csv {
    struct buf *to; /* borrowed */
    bool is_begun;  /* the row has a cell */
};

/* Appends a cell with untrusted text, without control codes. Text that a spreadsheet would take for
 * a formula gets a `'` in front. */
void csv_text(struct csv *self, const char *text);

/* Returns a cell's text without the `'` that csv_text() has added. Borrows from `text`. */
const char *csv_unguard(const char *text);

/* Appends a cell with trusted text, such as a number, without guarding against formulas. */
void csv_plain(struct csv *self, const char *text);
void csv_count(struct csv *self, uint64_t count);
void csv_end_row(struct csv *self);

/* Appends `len` bytes as one cell, in quotes where they are needed or where `is_quoted` asks for
 * them. */
void csv_put_cell(struct buf *to, const char *text, size_t len, char separator, bool is_quoted);

#endif
