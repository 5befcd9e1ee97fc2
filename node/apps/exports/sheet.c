/* The file is parsed in its own encoding, and each cell remembers its byte range. Writing copies
 * the original bytes and splices the changed cells in, so the file keeps the form in which its
 * platform exported it. The separator is found by trying each candidate on the first rows. */
#include "node/apps/exports/sheet.h"

#include "node/apps/exports/csv.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/u64.h"
#include "proto/base/utf8.h"

#include <string.h>
#include <strings.h>

#define SAMPLE_ROWS 50 /* the rows that are read to detect the separator */

/* ---- characters ------------------------------------------------------------------------------ */

static uint32_t unit_at(const struct sheet *self, size_t at)
{
    const uint8_t *from = self->bytes + at;
    if (self->width == 1)
        return from[0];
    return self->is_big_endian ? (uint32_t)from[0] << 8 | from[1]
                               : (uint32_t)from[1] << 8 | from[0];
}

static void put_code_point(struct buf *to, uint32_t point)
{
    if (point < 0x80) {
        buf_putc(to, (char)point);
        return;
    }
    unsigned more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    static const uint8_t first[] = {0, 0xc0, 0xe0, 0xf0};
    buf_putc(to, (char)(first[more] | point >> (6 * more)));
    while (more-- > 0)
        buf_putc(to, (char)(0x80 | (point >> (6 * more) & 0x3f)));
}

/* Appends the character at `at` as UTF-8; returns its bytes in the file. */
static size_t put_character(const struct sheet *self, size_t at, size_t end, struct buf *to)
{
    uint32_t unit = unit_at(self, at);
    if (self->width == 1 && (unit < 0x80 || self->is_utf8)) {
        buf_putc(to, (char)unit);
        return 1;
    }
    if (self->width == 1) {
        put_code_point(to, codepage_character(self->page, (uint8_t)unit));
        return 1;
    }
    if (unit >= 0xd800 && unit < 0xdc00 && at + 4 <= end) {
        uint32_t low = unit_at(self, at + 2);
        if (low >= 0xdc00 && low < 0xe000) {
            put_code_point(to, 0x10000 + ((unit - 0xd800) << 10 | (low - 0xdc00)));
            return 4;
        }
    }
    put_code_point(to, unit >= 0xd800 && unit < 0xe000 ? 0xfffd : unit);
    return 2;
}

/* Detects the encoding, and returns the length of the byte order mark. */
static size_t find_encoding(struct sheet *self)
{
    const uint8_t *at = self->bytes;
    size_t len = self->len;
    self->width = 1;
    if (len >= 2 && ((at[0] == 0xff && at[1] == 0xfe) || (at[0] == 0xfe && at[1] == 0xff))) {
        self->width = 2;
        self->is_big_endian = at[0] == 0xfe;
        return 2;
    }
    if (len >= 4 && !at[0] != !at[1] && !at[0] == !at[2] && !at[1] == !at[3]) {
        self->width = 2; /* UTF-16 without a mark: every other byte is zero */
        self->is_big_endian = !at[0];
        return 0;
    }
    size_t mark = len >= 3 && memcmp(at, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    self->is_utf8 = utf8_is_valid((const char *)at, len);
    return mark;
}

/* Guesses the code page from the letters of all cells. Only Windows pages are candidates, because
 * spreadsheets write those. */
static void choose_page(struct sheet *self)
{
    struct codepage_votes votes = {0};
    for (size_t i = 0; i < self->cell_count; i++)
        codepage_vote(&votes, self->bytes + self->cells[i].at,
                      self->cells[i].end - self->cells[i].at);
    self->page =
        votes.scores[CODEPAGE_1251] > votes.scores[CODEPAGE_1252] ? CODEPAGE_1251 : CODEPAGE_1252;
}

/* ---- rows ------------------------------------------------------------------------------------ */

static bool is_line_end(uint32_t unit) { return unit == '\n' || unit == '\r'; }

/* Returns the end of the cell at `at`: the offset of the next separator, line end or end of
 * file. */
static size_t cell_end(const struct sheet *self, size_t at, bool *is_quoted)
{
    size_t w = self->width, end = self->len - self->len % w;
    *is_quoted = at < end && unit_at(self, at) == '"';
    if (*is_quoted) {
        for (at += w; at < end; at += w) {
            if (unit_at(self, at) != '"')
                continue;
            if (at + w >= end || unit_at(self, at + w) != '"')
                break;
            at += w; /* a doubled quote is an escaped one */
        }
        at += at < end ? w : 0;
    }
    while (at < end && !is_line_end(unit_at(self, at)) &&
           unit_at(self, at) != (unsigned char)self->separator)
        at += w;
    return at;
}

/* Replaces the rows and cells with up to `rows_max` rows, read from the offset `at`. */
static void read_rows(struct sheet *self, size_t at, size_t rows_max)
{
    size_t w = self->width, end = self->len - self->len % w;
    self->cell_count = self->row_count = 0;
    while (at < end && self->row_count < rows_max) {
        struct sheet_row row = {.first = self->cell_count};
        for (bool is_more = true; is_more;) {
            struct sheet_cell cell = {.at = at};
            cell.end = at = cell_end(self, at, &cell.is_quoted);
            array_append(self->cells, self->cell_count, self->cell_capacity, cell);
            is_more = at < end && !is_line_end(unit_at(self, at));
            at += is_more ? w : 0;
        }
        row.count = self->cell_count - row.first;
        array_append(self->rows, self->row_count, self->row_capacity, row);
        if (at + w < end && unit_at(self, at) == '\r' && unit_at(self, at + w) == '\n')
            at += w;
        at += w;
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

/* Reads Excel's line "sep=;". Returns the offset after it, or `from` if there is none. */
static size_t read_separator_line(struct sheet *self, size_t from)
{
    static const char word[] = "sep=";
    size_t w = self->width, at = from;
    for (size_t i = 0; word[i]; i++, at += w)
        if (at + w > self->len || (unit_at(self, at) | 0x20) != ((unsigned char)word[i] | 0x20u))
            return from;
    uint32_t separator = at + w > self->len ? 0 : unit_at(self, at);
    if (separator == 0 || separator >= 0x80 || !strchr(",;\t|", (int)separator))
        return from;
    self->separator = (char)separator;
    for (at += w; at + w <= self->len && is_line_end(unit_at(self, at));)
        at += w;
    return at;
}

static void choose_separator(struct sheet *self, size_t from)
{
    static const char separators[] = ",;\t|";
    size_t best = 0;
    char found = ',';
    for (size_t i = 0; separators[i]; i++) {
        self->separator = separators[i];
        read_rows(self, from, SAMPLE_ROWS);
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
    size_t w = self->width, at = cell->at, end = cell->end, start = to->len;
    bool is_open = cell->is_quoted;
    at += is_open ? w : 0;
    while (at < end) {
        bool is_quote = unit_at(self, at) == '"';
        if (is_open && is_quote && (at + w >= end || unit_at(self, at + w) != '"')) {
            is_open = false;
            at += w;
            continue;
        }
        at += is_open && is_quote ? w : 0;
        at += put_character(self, at, end, to);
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

int sheet_read(struct sheet *out, const void *bytes, size_t len, struct err *err)
{
    *out = (struct sheet){.bytes = bytes, .len = len};
    if (len > SHEET_BYTES_MAX)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "the worksheet has more than %zu MiB", SHEET_BYTES_MAX >> 20);
    if (len >= 4 && (!memcmp(bytes, "PK\3\4", 4) || !memcmp(bytes, "\xd0\xcf\x11\xe0", 4)))
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-table",
                          "the worksheet is a workbook or an archive; save it as CSV");
    size_t from = find_encoding(out);
    size_t begin = read_separator_line(out, from);
    if (begin == from)
        choose_separator(out, from);
    read_rows(out, begin, SIZE_MAX);
    if (out->width == 1 && !out->is_utf8)
        choose_page(out);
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

static void put_unit(const struct sheet *self, uint32_t unit, struct buf *to)
{
    if (self->width == 2 && self->is_big_endian)
        buf_putc(to, (char)(unit >> 8));
    buf_putc(to, (char)(unit & 0xff));
    if (self->width == 2 && !self->is_big_endian)
        buf_putc(to, (char)(unit >> 8));
}

static uint32_t decode_code_point(const char *at, size_t len)
{
    uint32_t point = (unsigned char)at[0] & (0xffu >> (len + (len > 1)));
    for (size_t i = 1; i < len; i++)
        point = point << 6 | ((unsigned char)at[i] & 0x3f);
    return point;
}

/* Converts UTF-8 to the table's encoding, and appends it. */
static void encode_text(const struct sheet *self, const char *text, size_t len, struct buf *to)
{
    for (size_t i = 0, step; i < len; i += step) {
        step = utf8_length(text + i, len - i);
        uint32_t point = step ? decode_code_point(text + i, step) : 0xfffd;
        step = step ? step : 1;
        if (self->width == 1 && (point < 0x80 || self->is_utf8)) {
            buf_append(to, text + i, step);
        } else if (self->width == 1) {
            buf_printf(to, "&#%u;", point);
        } else if (point >= 0x10000) {
            put_unit(self, 0xd800 + ((point - 0x10000) >> 10), to);
            put_unit(self, 0xdc00 + ((point - 0x10000) & 0x3ff), to);
        } else {
            put_unit(self, point, to);
        }
    }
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
    owned_buf text = BUF_INIT;
    if (until > from)
        buf_append(to, self->bytes + from, until - from);
    for (; !exists && row->count + *added <= change->column; ++*added)
        put_unit(self, (unsigned char)self->separator, to);
    csv_put_cell(&text, change->text, strlen(change->text), self->separator,
                 exists && cell->is_quoted);
    encode_text(self, buf_str(&text), text.len, to);
    return cell->end;
}

void sheet_write(struct sheet *self, struct buf *to)
{
    size_t from = 0, added = 0;
    if (self->change_count > 0)
        qsort(self->changes, self->change_count, sizeof *self->changes, by_place);
    for (size_t i = 0; i < self->change_count; i++) {
        if (i > 0 && self->changes[i].row != self->changes[i - 1].row)
            added = 0;
        from = put_change(self, &self->changes[i], from, &added, to);
    }
    buf_append(to, self->bytes + from, self->len - from);
}

/* Appends the line end that follows a row; nothing at the end of the file. */
static void put_line_end(const struct sheet *self, size_t row, struct buf *to)
{
    const struct sheet_row *at = &self->rows[row];
    size_t from = self->cells[at->first + at->count - 1].end;
    size_t until = row + 1 < self->row_count ? self->cells[at[1].first].at : self->len;
    buf_append(to, self->bytes + from, until - from);
}

void sheet_write_part(struct sheet *self, const bool *has_row, size_t last, size_t also,
                      struct buf *to)
{
    owned_mem const char **changed = mem_new_array(self->row_count, sizeof *changed);
    for (size_t i = 0; i < self->change_count; i++)
        changed[self->changes[i].row] = self->changes[i].text;
    buf_append(to, self->bytes, self->cells[self->rows[self->head].first].at);
    for (size_t r = self->head; r < self->row_count; r++) {
        if (r > self->head && !has_row[r])
            continue;
        for (size_t c = 0; c <= u64_max(last, also); c = c == last && also > c ? also : c + 1) {
            owned_buf text = BUF_INIT;
            const char *cell = c == also && changed[r] ? changed[r] : NULL;
            if (c > 0)
                put_unit(self, (unsigned char)self->separator, to);
            if (cell) {
                csv_put_cell(&text, cell, strlen(cell), self->separator, false);
                encode_text(self, buf_str(&text), text.len, to);
            } else if (c < self->rows[r].count) {
                const struct sheet_cell *old = &self->cells[self->rows[r].first + c];
                buf_append(to, self->bytes + old->at, old->end - old->at);
            }
        }
        put_line_end(self, r, to);
    }
}
