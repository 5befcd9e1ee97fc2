/* Lays out a table in three steps: measure each column, fit the columns to the screen by dropping
 * optional ones and shortening names, and print the rows. A note is the free text in the last
 * column, which moves below its row if it does not fit. */
#include "cli/tabular.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#define CELL_SHOWN  1000 /* bytes */
#define ALIGNED_MAX 70   /* without a screen, a wider cell shifts its row, not the others */
#define NAME_MIN    12   /* a name is not shortened further */
#define NOTE_BESIDE 24   /* optional columns make room for notes up to this width */
#define NOTE_INDENT 4

struct tabular_cell {
    struct buf text;
    enum text_style style;
};

void tabular_add(struct tabular *self, enum text_style style, const char *fmt, ...)
{
    char text[2 * CELL_SHOWN];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    self->cells = mem_grow(self->cells, &self->capacity, self->count + 1, sizeof *self->cells);
    self->cells[self->count] = (struct tabular_cell){.text = BUF_INIT, .style = style};
    text_safe(text, CELL_SHOWN, &self->cells[self->count++].text);
}

void tabular_add_count(struct tabular *self, const json_t *count)
{
    if (json_is_integer(count))
        tabular_add(self, TEXT_PLAIN, "%" JSON_INTEGER_FORMAT, json_integer_value(count));
    else
        tabular_add(self, TEXT_PLAIN, "-");
}

void tabular_fini(struct tabular *self)
{
    for (size_t i = 0; i < self->count; i++)
        buf_fini(&self->cells[i].text);
    free(self->cells);
}

/* ---- widths ---------------------------------------------------------------------------------- */

struct layout {
    size_t screen; /* the terminal's width; 0 if the output is not a terminal */
    bool colour;
    size_t widths[TABULAR_COLUMNS_MAX];
    bool is_dropped[TABULAR_COLUMNS_MAX];
};

static size_t gap_before(const struct tabular *self, size_t column)
{
    return column == 0 ? 0 : self->columns[column].is_close ? 1 : 2;
}

/* Returns the width of a column's widest cell, ignoring cells wider than `max_width`; 0 if none is
 * left. */
static size_t widest_cell(const struct tabular *self, size_t column, size_t max_width)
{
    size_t widest = 0;
    for (size_t i = column; i < self->count; i += self->column_count) {
        size_t width = text_columns(buf_str(&self->cells[i].text));
        widest = width > widest && width <= max_width ? width : widest;
    }
    return widest;
}

static size_t measure_column(const struct tabular *self, size_t at, bool has_screen)
{
    const struct tabular_column *column = &self->columns[at];
    if (column->kind == TABULAR_NOTE)
        return widest_cell(self, at, NOTE_BESIDE);
    size_t width = widest_cell(self, at, has_screen ? SIZE_MAX : ALIGNED_MAX);
    size_t title = text_columns(column->title);
    width = title > width ? title : width;
    return !has_screen && column->min_width > width ? column->min_width : width;
}

static size_t total_width(const struct tabular *self, const struct layout *layout, bool with_note)
{
    size_t total = 0;
    for (size_t i = 0; i < self->column_count; i++) {
        bool counts = with_note || self->columns[i].kind != TABULAR_NOTE;
        if (counts && !layout->is_dropped[i] && layout->widths[i] > 0)
            total += gap_before(self, i) + layout->widths[i];
    }
    return total;
}

static void fit_to_screen(const struct tabular *self, struct layout *layout)
{
    for (unsigned rank = 1; rank <= self->column_count; rank++)
        for (size_t i = 0; i < self->column_count; i++)
            if (self->columns[i].drop_rank == rank &&
                total_width(self, layout, true) > layout->screen)
                layout->is_dropped[i] = true;
    for (size_t i = 0; i < self->column_count; i++) {
        bool may_shrink =
            self->columns[i].kind == TABULAR_NAME || self->columns[i].kind == TABULAR_PATH;
        while (may_shrink && layout->widths[i] > NAME_MIN &&
               total_width(self, layout, false) > layout->screen)
            layout->widths[i]--;
    }
}

/* ---- lines ----------------------------------------------------------------------------------- */

static size_t note_width(const struct tabular *self, const struct layout *layout)
{
    size_t used = total_width(self, layout, false) + gap_before(self, self->column_count - 1);
    return layout->screen == 0 ? SIZE_MAX : layout->screen > used ? layout->screen - used : 0;
}

static void put_note_below(const char *note, size_t screen, struct buf *out)
{
    owned_mem char *line = mem_printf("\n%*s%s", NOTE_INDENT, "", note);
    text_fold(line, screen, 0, out);
}

/* Appends one cell. Padding accumulates in `spaces` and is written only before the next text, so
 * that no line ends with spaces. */
static void put_cell(const struct tabular *self, const struct layout *layout, size_t at,
                     const struct tabular_cell *cell, size_t *spaces, struct buf *out)
{
    enum tabular_kind kind = self->columns[at].kind;
    const char *text = buf_str(&cell->text);
    size_t width = layout->widths[at];
    owned_buf shown = BUF_INIT;
    if (kind == TABULAR_NOTE && text_columns(text) > note_width(self, layout)) {
        put_note_below(text, layout->screen, out);
        return;
    }
    if (layout->screen > 0 && kind == TABULAR_PATH)
        text_end(text, width, &shown);
    else
        text_cell(text, layout->screen > 0 && kind == TABULAR_NAME ? width : SIZE_MAX, false,
                  &shown);
    size_t used = text_columns(buf_str(&shown));
    size_t fill = width > used ? width - used : 0;
    *spaces += gap_before(self, at) + (kind == TABULAR_NUMBER ? fill : 0);
    if (shown.len > 0) {
        buf_printf(out, "%*s", (int)*spaces, "");
        text_styled(cell->style, buf_str(&shown), layout->colour, out);
        *spaces = 0;
    }
    *spaces += kind == TABULAR_NUMBER ? 0 : fill;
}

static void put_row(const struct tabular *self, const struct layout *layout,
                    const struct tabular_cell *cells, struct buf *out)
{
    size_t spaces = 0;
    for (size_t i = 0; i < self->column_count; i++)
        if (!layout->is_dropped[i])
            put_cell(self, layout, i, &cells[i], &spaces, out);
    buf_putc(out, '\n');
}

/* Appends the row of titles. On a screen, the column of notes has a title only if some note fits
 * beside its row. */
static void put_titles(const struct tabular *self, const struct layout *layout, struct buf *out)
{
    owned_tabular titles = {0};
    size_t available = note_width(self, layout);
    for (size_t i = 0; i < self->column_count; i++) {
        const char *title = self->columns[i].title;
        bool omits_title =
            self->columns[i].kind == TABULAR_NOTE && layout->screen > 0 &&
            (widest_cell(self, i, available) == 0 || text_columns(title) > available);
        tabular_add(&titles, TEXT_BOLD, "%s", omits_title ? "" : title);
    }
    put_row(self, layout, titles.cells, out);
}

void tabular_put(const struct tabular *self, size_t width, bool colour, struct buf *out)
{
    struct layout layout = {.screen = width, .colour = colour};
    assert(self->column_count > 0 && self->column_count <= TABULAR_COLUMNS_MAX);
    assert(self->count % self->column_count == 0);
    for (size_t i = 0; i < self->column_count; i++) {
        layout.widths[i] = measure_column(self, i, width > 0);
        layout.is_dropped[i] = self->columns[i].is_omitted;
    }
    if (width > 0)
        fit_to_screen(self, &layout);
    put_titles(self, &layout, out);
    for (size_t i = 0; i < self->count; i += self->column_count)
        put_row(self, &layout, self->cells + i, out);
}
