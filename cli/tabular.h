/* tabular: formats the client's tables, with aligned columns that fit the terminal. Does no I/O.
 *
 * If the output is not a terminal, nothing is omitted or cut, so programs may read the lines. On a
 * narrow terminal, optional columns are dropped first, then names are shortened. A note is never
 * cut: if it does not fit beside its row, it is printed below it. */
#ifndef CLI_TABULAR_H
#define CLI_TABULAR_H

#include "cli/text.h"

#define TABULAR_COLUMNS_MAX 12

enum tabular_kind {
    TABULAR_TEXT,
    TABULAR_NUMBER, /* aligned to the right */
    TABULAR_NAME,   /* may be truncated at its end */
    TABULAR_PATH,   /* may be truncated at its beginning */
    TABULAR_NOTE,   /* free text; allowed only in the last column */
};

struct tabular_column {
    const char *title;
    enum tabular_kind kind;
    size_t min_width;   /* the minimum width if the output is not a terminal */
    unsigned drop_rank; /* an optional column: 1 is dropped first, then 2; 0: never */
    bool is_close;      /* one space before it instead of two */
    bool is_omitted;    /* its cells are added, but not printed; not for the first column */
};

struct tabular {
    const struct tabular_column *columns; /* borrowed; set by the caller, who zeroes the rest */
    size_t column_count;                  /* 1 to TABULAR_COLUMNS_MAX */
    struct tabular_cell *cells;
    size_t count, capacity;
};

/* Adds the next cell; rows are filled from the left. The text is made safe for a terminal. */
void tabular_add(struct tabular *self, enum text_style style, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds a JSON integer, or a dash for any other value or NULL. */
void tabular_add_count(struct tabular *self, const json_t *count);

/* Appends the titles and all rows, which must be complete. `width` is the terminal's width in
 * columns, or 0 if the output is not a terminal. */
void tabular_put(const struct tabular *self, size_t width, bool colour, struct buf *out);

void tabular_fini(struct tabular *self);
#define owned_tabular __attribute__((cleanup(tabular_fini))) struct tabular

#endif
