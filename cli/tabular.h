/* tabular: aligned columns that fit a screen. Pure.
 *
 * Without a screen, nothing is left out or cut, so programs may read the lines. On a screen that is
 * too narrow, the optional columns are dropped first, then names are shortened. A note is never
 * cut: if it does not fit beside its row, it stands below it. */
#ifndef CLI_TABULAR_H
#define CLI_TABULAR_H

#include "cli/text.h"

#define TABULAR_COLUMNS_MAX 12

enum tabular_kind {
    TABULAR_TEXT,
    TABULAR_NUMBER, /* aligned to the right */
    TABULAR_NAME,   /* may lose its end */
    TABULAR_PATH,   /* may lose its beginning */
    TABULAR_NOTE,   /* only the last column */
};

struct tabular_column {
    const char *title;
    enum tabular_kind kind;
    size_t min_width;   /* the width without a screen, unless a cell is wider */
    unsigned drop_rank; /* an optional column: 1 is dropped first, then 2; 0: never */
    bool is_close;      /* one space before it instead of two */
};

struct tabular {
    const struct tabular_column *columns; /* borrowed; set by the caller, who zeroes the rest */
    size_t column_count;                  /* 1 to TABULAR_COLUMNS_MAX */
    struct tabular_cell *cells;
    size_t count, capacity;
};

/* Adds the next cell; rows are filled from the left. The text goes through text_safe(). */
void tabular_add(struct tabular *self, enum text_style style, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Appends the titles and all rows, which must be complete. `width`: of the screen; 0: none. */
void tabular_put(const struct tabular *self, size_t width, bool colour, struct buf *out);

void tabular_fini(struct tabular *self);
#define owned_tabular __attribute__((cleanup(tabular_fini))) struct tabular

#endif
