#include "cli/text.h"

#include "proto/base/grade.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <string.h>

#define DURATION_MAX_S 2e9 /* fits an int; 63 years */

static bool continues(unsigned char c) { return (c & 0xc0) == 0x80; }

/* U+202A to U+202E and U+2066 to U+2069 turn what follows around, beyond their own text. */
static bool turns_around(const unsigned char *at)
{
    return at[0] == 0xe2 && ((at[1] == 0x80 && at[2] >= 0xaa && at[2] <= 0xae) ||
                             (at[1] == 0x81 && at[2] >= 0xa6 && at[2] <= 0xa9));
}

/* C0, DEL, and C1 in its UTF-8 form (c2 80 .. c2 9f), which some terminals obey as well. */
static size_t control_len(const unsigned char *at, size_t left)
{
    if (at[0] < 0x20 || at[0] == 0x7f)
        return 1;
    if (left > 2 && turns_around(at))
        return 3;
    return left > 1 && at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f ? 2 : 0;
}

static void copy_safe(const char *text, size_t max, bool lines, struct buf *out)
{
    size_t len = strlen(text);
    size_t end = len < max ? len : max;
    while (end < len && end > 0 && continues((unsigned char)text[end]))
        end--;
    const unsigned char *bytes = (const unsigned char *)text;
    for (size_t i = 0; i < end; i++) {
        size_t control = control_len(bytes + i, end - i);
        if (control == 0) {
            buf_putc(out, text[i]);
        } else if (text[i] == '\n' || text[i] == '\t') {
            buf_putc(out, lines ? text[i] : ' ');
        } else if (text[i] != '\r') {
            buf_putc(out, '?');
            i += control - 1;
        }
    }
    if (end < len)
        buf_puts(out, "…");
}

void text_safe(const char *text, size_t max, struct buf *out) { copy_safe(text, max, false, out); }

void text_safe_lines(const char *text, size_t max, struct buf *out)
{
    copy_safe(text, max, true, out);
}

/* Returns the bytes of the character or colour code at `text`, and its columns in `*width`. */
static size_t next_glyph(const char *text, size_t *width)
{
    size_t len = utf8_length(text, strnlen(text, 4));
    *width = 0;
    if (text[0] == 0x1b && text[1] == '[') {
        len = 2 + strspn(text + 2, "0123456789");
        return len + (text[len] == 'm');
    }
    len += len == 0;
    *width = utf8_columns(text, len);
    return len;
}

static size_t columns_until(const char *text, const char *end)
{
    size_t count = 0;
    for (size_t width; text < end; count += width)
        text += next_glyph(text, &width);
    return count;
}

size_t text_columns(const char *text) { return columns_until(text, text + strlen(text)); }

void text_cell(const char *text, size_t width, bool fill, struct buf *out)
{
    size_t columns = text_columns(text);
    if (columns <= width) {
        buf_puts(out, text);
    } else {
        size_t len, next;
        for (columns = 1; len = next_glyph(text, &next), columns + next <= width; columns += next) {
            buf_append(out, text, len);
            text += len;
        }
        buf_puts(out, "…");
    }
    if (fill && columns < width)
        buf_printf(out, "%*s", (int)(width - columns), "");
}

void text_end(const char *text, size_t width, struct buf *out)
{
    size_t columns = text_columns(text);
    if (columns > width) {
        buf_puts(out, "…");
        for (size_t next; columns >= width && *text != '\0'; columns -= next)
            text += next_glyph(text, &next);
    }
    buf_puts(out, text);
}

void text_fold(const char *text, size_t width, size_t hang, struct buf *out)
{
    size_t at = 0, indent = 0;
    bool is_first = true; /* word of a line of `text` */
    while (*text != '\0') {
        size_t spaces = strspn(text, " ");
        const char *word = text + spaces, *end = word + strcspn(word, " \n");
        size_t wide = columns_until(word, end);
        if (is_first)
            indent = spaces + hang;
        if (!is_first && width > 0 && wide > 0 && at + spaces + wide > width) {
            buf_putc(out, '\n');
            at = 0;
            spaces = indent;
        }
        buf_printf(out, "%*s", (int)spaces, "");
        is_first = *end == '\n';
        buf_append(out, word, (size_t)(end - word) + is_first);
        at = is_first ? 0 : at + spaces + wide;
        text = end + is_first;
    }
}

/* What a spreadsheet would take for a formula stays text. */
static void put_csv(const char *text, struct buf *out)
{
    bool formula = *text != '\0' && strchr("=+-@\t\r", *text) != NULL;
    bool quoted = strpbrk(text, ",;\"\r\n") != NULL;
    if (quoted)
        buf_putc(out, '"');
    if (formula)
        buf_putc(out, '\'');
    for (; *text != '\0'; text++) {
        if (*text == '"')
            buf_putc(out, '"');
        buf_putc(out, *text);
    }
    if (quoted)
        buf_putc(out, '"');
}

void text_csv_row(const json_t *item, const char *const *keys, size_t count, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        const json_t *value = json_object_get(item, keys[i]);
        char number[32] = "";
        if (json_is_number(value))
            snprintf(number, sizeof(number), "%.10g", json_number_value(value));
        buf_puts(out, i > 0 ? "," : "");
        put_csv(item == NULL            ? keys[i]
                : json_is_string(value) ? json_string_value(value)
                                        : number,
                out);
    }
    buf_putc(out, '\n');
}

void text_duration(double seconds, struct buf *out)
{
    if (!(seconds < DURATION_MAX_S)) /* a node may say anything; so may be no number at all */
        seconds = DURATION_MAX_S;
    if (seconds < 10)
        buf_printf(out, "%.2f s", seconds < 0 ? 0 : seconds);
    else if (seconds < 60)
        buf_printf(out, "%.1f s", seconds);
    else if (seconds < 3600)
        buf_printf(out, "%dm %02ds", (int)seconds / 60, (int)seconds % 60);
    else
        buf_printf(out, "%dh %02dm", (int)seconds / 3600, (int)seconds / 60 % 60);
}

void text_mark(double mark, struct buf *out)
{
    grade_put(grade_round(grade_from_real(mark)), '.', out);
}

void text_size(uint64_t bytes, struct buf *out)
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
    if (bytes < 1024) {
        buf_printf(out, "%llu B", (unsigned long long)bytes);
        return;
    }
    double value = (double)bytes / 1024;
    size_t unit = 0;
    for (; value >= 1024 && unit < 3; unit++)
        value /= 1024;
    buf_printf(out, "%.1f %s", value, units[unit]);
}

void text_styled(enum text_style style, const char *text, bool colour, struct buf *out)
{
    static const char *const codes[] = {
        [TEXT_PLAIN] = "0", [TEXT_GOOD] = "32", [TEXT_BAD] = "31",
        [TEXT_ODD] = "33",  [TEXT_DIM] = "2",   [TEXT_BOLD] = "1",
    };
    if (colour && style != TEXT_PLAIN)
        buf_printf(out, "\x1b[%sm%s\x1b[0m", codes[style], text);
    else
        buf_puts(out, text);
}
