/* The file is decoded, and each cell remembers its range in the text. Writing copies the text,
 * splices the changed cells in and encodes it again, so the file keeps the form in which its
 * platform exported it. The separator is found by trying each candidate on the first rows. */
#include "node/apps/exports/sheet.h"

#include "node/apps/exports/csv.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/u64.h"

#include <string.h>
#include <strings.h>

#define SAMPLE_ROWS 50 /* the rows that are read to detect the separator */

/* ---- rows ------------------------------------------------------------------------------------ */

static bool is_line_end(char c) { return c == '\n' || c == '\r'; }

/* Returns the end of the cell at `at`: the offset of the next separator, line end or end of
 * file. */
static size_t cell_end(const struct sheet *self, size_t at, bool *is_quoted)
{
    const char *text = buf_str(&self->text);
    *is_quoted = text[at] == '"';
    if (*is_quoted)
        for (at++; text[at] && (text[at] != '"' || text[at + 1] == '"');)
            at += text[at] == '"' ? 2 : 1; /* a doubled quote is an escaped one */
    while (text[at] && !is_line_end(text[at]) && text[at] != self->separator)
        at++;
    return at;
}

/* Replaces the rows and cells with up to `rows_max` rows, read from the offset `at`. */
static void read_rows(struct sheet *self, size_t at, size_t rows_max)
{
    const char *text = buf_str(&self->text);
    self->cell_count = self->row_count = 0;
    while (at < self->text.len && self->row_count < rows_max) {
        struct sheet_row row = {.first = self->cell_count};
        do {
            struct sheet_cell cell = {.at = at};
            cell.end = at = cell_end(self, at, &cell.is_quoted);
            array_append(self->cells, self->cell_count, self->cell_capacity, cell);
        } while (text[at++] == self->separator);
        row.count = self->cell_count - row.first;
        array_append(self->rows, self->row_count, self->row_capacity, row);
        at += text[at - 1] == '\r' && text[at] == '\n';
    }
}

/* Rates the current separator: the largest number of cells in rows of equal length. Rows with a
 * single cell do not count. */
static size_t rate_consistency(const struct sheet *self)
{
    size_t best = 0;
    for (size_t i = 0; i < self->row_count; i++) {
        size_t same = 0, cells = self->rows[i].count;
        for (size_t k = 0; k < self->row_count; k++)
            same += self->rows[k].count == cells;
        if (cells > 1 && same * cells > best)
            best = same * cells;
    }
    return best;
}

/* Reads Excel's line "sep=;". Returns the offset after it, or 0 if there is none. */
static size_t read_separator_line(struct sheet *self)
{
    const char *text = buf_str(&self->text);
    if (strncasecmp(text, "sep=", 4) != 0 || !text[4] || !strchr(",;\t|", text[4]))
        return 0;
    self->separator = text[4];
    return 5 + strspn(text + 5, "\r\n");
}

static void choose_separator(struct sheet *self)
{
    static const char separators[] = ",;\t|";
    size_t best = 0;
    char found = ',';
    for (size_t i = 0; separators[i]; i++) {
        self->separator = separators[i];
        read_rows(self, 0, SAMPLE_ROWS);
        size_t fit = rate_consistency(self);
        if (fit > best) {
            best = fit;
            found = separators[i];
        }
    }
    self->separator = found;
}

/* ---- texts ----------------------------------------------------------------------------------- */

static void put_text(const struct sheet *self, const struct sheet_cell *cell, struct buf *to)
{
    const char *text = buf_str(&self->text);
    size_t start = to->len;
    bool is_open = cell->is_quoted;
    for (size_t at = cell->at + is_open; at < cell->end; at++) {
        if (is_open && text[at] == '"' && text[at + 1] != '"') {
            is_open = false;
            continue;
        }
        at += is_open && text[at] == '"';
        buf_putc(to, text[at]);
    }
    saved_blanks(to, start);
    while (to->len > start && strchr(" \t\r\n", to->data[to->len - 1]))
        to->len--;
    buf_putc(to, '\0');
}

static void read_texts(struct sheet *self)
{
    owned_buf texts = BUF_INIT;
    owned_mem size_t *offsets = mem_new_array(self->cell_count + 1, sizeof *offsets);
    for (size_t i = 0; i < self->cell_count; i++) {
        offsets[i] = texts.len;
        put_text(self, &self->cells[i], &texts);
    }
    self->texts = buf_steal(&texts);
    for (size_t i = 0; i < self->cell_count; i++) {
        self->cells[i].text = self->texts + offsets[i];
        self->cells[i].text += strspn(self->cells[i].text, " \t\r\n");
    }
}

/* Finds the row of titles: the first with text in most of the used columns, and in at least two. */
static bool find_head(struct sheet *self)
{
    owned_mem bool *is_used = mem_new_array(self->cell_count + 1, sizeof *is_used);
    size_t most = 0;
    for (size_t r = 0; r < self->row_count; r++) {
        for (size_t c = 0; c < self->rows[r].count; c++) {
            most += !is_used[c] && *sheet_text(self, r, c);
            is_used[c] |= *sheet_text(self, r, c) != '\0';
        }
    }
    for (self->head = 0; self->head < self->row_count; self->head++) {
        size_t named = 0;
        for (size_t c = 0; c < self->rows[self->head].count; c++)
            named += *sheet_text(self, self->head, c) != '\0';
        if (named > 1 && named * 2 > most)
            return true;
    }
    return false;
}

bool sheet_is_workbook(const void *bytes, size_t len)
{
    return len >= 4 && (!memcmp(bytes, "PK\3\4", 4) || !memcmp(bytes, "\xd0\xcf\x11\xe0", 4));
}

int sheet_read(struct sheet *out, const void *bytes, size_t len, struct err *err)
{
    *out = (struct sheet){.bytes = bytes, .len = len};
    if (len > SHEET_BYTES_MAX)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "the worksheet has more than %zu MiB", SHEET_BYTES_MAX >> 20);
    if (sheet_is_workbook(bytes, len))
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-table",
                          "the worksheet is a workbook or an archive; save it as CSV");
    size_t bad_line = saved_decode(bytes, len, &out->text);
    if (bad_line) {
        sheet_fini(out);
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-table", SHEET_NOT_UTF8, bad_line);
    }
    size_t begin = read_separator_line(out);
    if (begin == 0)
        choose_separator(out);
    read_rows(out, begin, SIZE_MAX);
    read_texts(out);
    if (find_head(out))
        return 0;
    sheet_fini(out);
    return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-table",
                      "the worksheet has no row with the names of its columns");
}

void sheet_fini(struct sheet *self)
{
    for (size_t i = 0; i < self->change_count; i++)
        free(self->changes[i].text);
    free(self->changes);
    free(self->cells);
    free(self->rows);
    free(self->texts);
    buf_fini(&self->text);
    *self = (struct sheet){0};
}

const char *sheet_text(const struct sheet *self, size_t row, size_t column)
{
    const struct sheet_row *span = &self->rows[row];
    return column < span->count ? self->cells[span->first + column].text : "";
}

size_t sheet_columns(const struct sheet *self) { return self->rows[self->head].count; }

size_t sheet_find_title(const struct sheet *self, const char *title)
{
    for (size_t c = 0; c < sheet_columns(self); c++)
        if (strcasecmp(sheet_text(self, self->head, c), title) == 0)
            return c;
    return SHEET_NONE;
}

/* ---- changes --------------------------------------------------------------------------------- */

void sheet_set(struct sheet *self, size_t row, size_t column, const char *text)
{
    array_append(self->changes, self->change_count, self->change_capacity,
                 (struct sheet_change){row, column, mem_strdup(text)});
}

static void put_range(const struct sheet *self, size_t from, size_t until, struct buf *to)
{
    buf_append(to, self->text.data + from, until - from);
}

static int by_place(const void *a, const void *b)
{
    const struct sheet_change *left = a, *right = b;
    if (left->row != right->row)
        return left->row < right->row ? -1 : 1;
    return u64_compare(left->column, right->column);
}

/* Copies the file from the offset `from` up to the changed cell, writes that cell, and returns the
 * offset to continue at. A short row is extended; `added` counts its new cells. */
static size_t put_change(const struct sheet *self, const struct sheet_change *change, size_t from,
                         size_t *added, struct buf *to)
{
    const struct sheet_row *row = &self->rows[change->row];
    bool exists = change->column < row->count;
    const struct sheet_cell *cell =
        &self->cells[row->first + (exists ? change->column : row->count - 1)];
    size_t until = exists ? cell->at : cell->end;
    if (until > from)
        put_range(self, from, until, to);
    for (; !exists && row->count + *added <= change->column; ++*added)
        buf_putc(to, self->separator);
    csv_put_cell(to, change->text, strlen(change->text), self->separator,
                 exists && cell->is_quoted);
    return cell->end;
}

void sheet_write(struct sheet *self, struct buf *to)
{
    owned_buf text = BUF_INIT;
    size_t from = 0, added = 0;
    if (self->change_count > 0)
        qsort(self->changes, self->change_count, sizeof *self->changes, by_place);
    for (size_t i = 0; i < self->change_count; i++) {
        if (i > 0 && self->changes[i].row != self->changes[i - 1].row)
            added = 0;
        from = put_change(self, &self->changes[i], from, &added, &text);
    }
    put_range(self, from, self->text.len, &text);
    saved_encode_like(self->bytes, self->len, &text, to);
}

/* Appends the line end that follows a row; nothing at the end of the file. */
static void put_line_end(const struct sheet *self, size_t row, struct buf *to)
{
    const struct sheet_row *at = &self->rows[row];
    size_t from = self->cells[at->first + at->count - 1].end;
    size_t until = row + 1 < self->row_count ? self->cells[at[1].first].at : self->text.len;
    put_range(self, from, until, to);
}

void sheet_write_part(struct sheet *self, const bool *has_row, size_t last, size_t also,
                      struct buf *to)
{
    owned_mem const char **changed = mem_new_array(self->row_count, sizeof *changed);
    for (size_t i = 0; i < self->change_count; i++)
        changed[self->changes[i].row] = self->changes[i].text;
    owned_buf text = BUF_INIT;
    put_range(self, 0, self->cells[self->rows[self->head].first].at, &text);
    for (size_t r = self->head; r < self->row_count; r++) {
        if (r > self->head && !has_row[r])
            continue;
        for (size_t c = 0; c <= u64_max(last, also); c = c == last && also > c ? also : c + 1) {
            const char *cell = c == also && changed[r] ? changed[r] : NULL;
            if (c > 0)
                buf_putc(&text, self->separator);
            if (cell) {
                csv_put_cell(&text, cell, strlen(cell), self->separator, false);
            } else if (c < self->rows[r].count) {
                const struct sheet_cell *old = &self->cells[self->rows[r].first + c];
                put_range(self, old->at, old->end, &text);
            }
        }
        put_line_end(self, r, &text);
    }
    saved_encode_like(self->bytes, self->len, &text, to);
}
