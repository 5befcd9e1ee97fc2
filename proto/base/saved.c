/* Normalises a user's text file in three passes: detect the encoding and convert to UTF-8, replace
 * special spaces, and unify line ends. The last two passes only shrink the text, and so work in
 * place. */
#include "proto/base/saved.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <stdint.h>
#include <string.h>

/* 0x80 … 0x9f of Windows-1252; the rest is as in Latin-1. Bytes without a meaning are U+FFFD. */
static const uint16_t windows_1252[32] = {
    0x20ac, 0xfffd, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0xfffd, 0x017d, 0xfffd, 0xfffd, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0xfffd, 0x017e, 0x0178};

static void put_code_point(struct buf *out, uint32_t point)
{
    if (point == 0)
        return;
    if (point < 0x80) {
        buf_putc(out, (char)point);
    } else if (point < 0x800) {
        buf_putc(out, (char)(0xc0 | point >> 6));
    } else if (point < 0x10000) {
        buf_putc(out, (char)(0xe0 | point >> 12));
        buf_putc(out, (char)(0x80 | (point >> 6 & 0x3f)));
    } else {
        buf_putc(out, (char)(0xf0 | point >> 18));
        buf_putc(out, (char)(0x80 | (point >> 12 & 0x3f)));
        buf_putc(out, (char)(0x80 | (point >> 6 & 0x3f)));
    }
    if (point >= 0x80)
        buf_putc(out, (char)(0x80 | (point & 0x3f)));
}

/* Converts UTF-16 to UTF-8. Unpaired surrogates become U+FFFD. */
static void put_utf16(const uint8_t *at, size_t len, bool is_big_endian, struct buf *out)
{
    for (size_t i = 0; i + 1 < len; i += 2) {
        uint32_t unit = (uint32_t)at[i + !is_big_endian] << 8 | at[i + is_big_endian];
        if (unit >= 0xd800 && unit < 0xdc00 && i + 3 < len) {
            uint32_t low = (uint32_t)at[i + 2 + !is_big_endian] << 8 | at[i + 2 + is_big_endian];
            if (low >= 0xdc00 && low < 0xe000) {
                put_code_point(out, 0x10000 + ((unit - 0xd800) << 10 | (low - 0xdc00)));
                i += 2;
                continue;
            }
        }
        put_code_point(out, unit >= 0xd800 && unit < 0xe000 ? 0xfffd : unit);
    }
}

static bool put_bytes(const uint8_t *at, size_t len, struct buf *out)
{
    bool is_utf8 = utf8_is_valid((const char *)at, len);
    for (size_t i = 0; i < len; i++) {
        if (is_utf8 && at[i])
            buf_putc(out, (char)at[i]);
        else if (!is_utf8)
            put_code_point(out, at[i] >= 0x80 && at[i] < 0xa0 ? windows_1252[at[i] - 0x80] : at[i]);
    }
    return is_utf8;
}

/* Detects ASCII text that is partly in UTF-16, as when PowerShell's >> appends to another program's
 * file, or the reverse. Such text has zero bytes, but also a line end with a zero on neither
 * side. */
static bool is_mixed(const uint8_t *at, size_t len)
{
    bool has_zero = false, has_end = false;
    for (size_t i = 0; i < len; i++) {
        if (at[i] >= 0x80 && at[i] < 0xfe)
            return false;
        has_zero |= at[i] == 0;
        has_end |= at[i] == '\n' && (i == 0 || at[i - 1] != 0) && (i + 1 == len || at[i + 1] != 0);
    }
    return has_zero && has_end;
}

static void put_ascii(const uint8_t *at, size_t len, struct buf *out)
{
    for (size_t i = 0; i < len; i++)
        if (at[i] > 0 && at[i] < 0x80)
            buf_putc(out, (char)at[i]);
}

bool saved_decode(const void *bytes, size_t len, struct buf *out)
{
    const uint8_t *at = bytes;
    if (is_mixed(at, len))
        put_ascii(at, len, out);
    else if (len >= 2 && at[0] == 0xff && at[1] == 0xfe)
        put_utf16(at + 2, len - 2, false, out);
    else if (len >= 2 && at[0] == 0xfe && at[1] == 0xff)
        put_utf16(at + 2, len - 2, true, out);
    else if (len >= 4 && at[0] && !at[1] && at[2] && !at[3])
        put_utf16(at, len, false, out);
    else if (len >= 4 && !at[0] && at[1] && !at[2] && at[3])
        put_utf16(at, len, true, out);
    else if (len >= 3 && at[0] == 0xef && at[1] == 0xbb && at[2] == 0xbf)
        return put_bytes(at + 3, len - 3, out);
    else
        return put_bytes(at, len, out);
    return true;
}

/* ---- whitespace ------------------------------------------------------------------------------ */

/* Ranges of characters that look like whitespace or are invisible. A replacement of '\0' deletes
 * them. */
static const struct {
    uint8_t len;
    char first[4], last[4]; /* as UTF-8 */
    char replacement;
} special_spaces[] = {
    {1, "\v", "\f", ' '},                     /* vertical tab and form feed */
    {2, "\xc2\xa0", "\xc2\xa0", ' '},         /* no-break space */
    {2, "\xc2\xad", "\xc2\xad", '\0'},        /* soft hyphen */
    {3, "\xe2\x80\x80", "\xe2\x80\x8a", ' '}, /* spaces of all widths */
    {3, "\xe2\x80\x8b", "\xe2\x80\x8b", '\0'},
    {3, "\xe2\x80\x8e", "\xe2\x80\x8f", '\0'}, /* the direction of writing */
    {3, "\xe2\x80\xa8", "\xe2\x80\xa9", '\n'}, /* line and paragraph separator */
    {3, "\xe2\x80\xaa", "\xe2\x80\xae", '\0'},
    {3, "\xe2\x80\xaf", "\xe2\x80\xaf", ' '},
    {3, "\xe2\x81\x9f", "\xe2\x81\x9f", ' '},
    {3, "\xe2\x81\xa0", "\xe2\x81\xa0", '\0'},
    {3, "\xe2\x81\xa6", "\xe2\x81\xa9", '\0'},
    {3, "\xe3\x80\x80", "\xe3\x80\x80", ' '},
    {3, "\xef\xbb\xbf", "\xef\xbb\xbf", '\0'}, /* a byte-order mark between joined files */
};

/* If a special space begins at `at`, sets its replacement and returns its length in bytes.
 * Otherwise returns 0. */
static size_t find_special_space(const char *at, size_t left, char *replacement)
{
    for (size_t i = 0; i < countof(special_spaces); i++) {
        size_t len = special_spaces[i].len;
        if (len <= left && memcmp(at, special_spaces[i].first, len) >= 0 &&
            memcmp(at, special_spaces[i].last, len) <= 0) {
            *replacement = special_spaces[i].replacement;
            return len;
        }
    }
    return 0;
}

void saved_blanks(struct buf *text, size_t start)
{
    size_t to = start;
    for (size_t from = start; from < text->len;) {
        char replacement = text->data[from];
        bool is_printable = replacement >= 0x20 && replacement < 0x7f;
        size_t len = is_printable
                         ? 0
                         : find_special_space(text->data + from, text->len - from, &replacement);
        from += len ? len : 1;
        if (replacement)
            text->data[to++] = replacement;
    }
    if (text->data) {
        text->len = to;
        text->data[to] = '\0';
    }
}

void saved_text(const void *bytes, size_t len, struct buf *out)
{
    size_t start = out->len;
    saved_decode(bytes, len, out);
    saved_blanks(out, start);
    size_t to = start;
    char before = '\0';
    for (size_t from = start; from < out->len; from++) {
        char c = out->data[from];
        if (c != '\n' || before != '\r')
            out->data[to++] = c == '\r' ? '\n' : c;
        before = c;
    }
    if (out->data) {
        out->len = to;
        out->data[to] = '\0';
    }
}

/* ---- quotes ---------------------------------------------------------------------------------- */

static const char *const quotes[] = {"\"",
                                     "'",
                                     "`",
                                     "\xc2\xab",
                                     "\xc2\xbb",
                                     "\xe2\x80\x98",
                                     "\xe2\x80\x99",
                                     "\xe2\x80\x9a",
                                     "\xe2\x80\x9c",
                                     "\xe2\x80\x9d",
                                     "\xe2\x80\x9e"};
/* Each of the first three quotes is closed by the same character. Any two typographic quotes make a
 * pair. */
#define STRAIGHT_QUOTES 3

/* Returns the index of the quote at the text's start, or at its end with `at_end`; countof(quotes)
 * if there is none. */
static size_t find_quote(const char *text, size_t len, bool at_end)
{
    size_t i = 0;
    for (; i < countof(quotes); i++) {
        size_t quote_len = strlen(quotes[i]);
        if (quote_len <= len &&
            memcmp(at_end ? text + len - quote_len : text, quotes[i], quote_len) == 0)
            break;
    }
    return i;
}

static bool is_pair(size_t first, size_t last)
{
    return first < countof(quotes) && last < countof(quotes) &&
           (first == last || (first >= STRAIGHT_QUOTES && last >= STRAIGHT_QUOTES));
}

size_t saved_quoted_length(const char *text, size_t len)
{
    size_t first = find_quote(text, len, false);
    for (size_t at = 1; first < countof(quotes) && at < len; at++) {
        size_t last = find_quote(text + at, len - at, false);
        if (is_pair(first, last))
            return at + strlen(quotes[last]);
    }
    return 0;
}

static bool is_whitespace(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

void saved_trim(const char **text, size_t *len)
{
    while (*len > 0 && is_whitespace((*text)[0])) {
        (*text)++;
        (*len)--;
    }
    while (*len > 0 && is_whitespace((*text)[*len - 1]))
        (*len)--;
}

void saved_unquote(const char **text, size_t *len)
{
    saved_trim(text, len);
    size_t first = find_quote(*text, *len, false), last = find_quote(*text, *len, true);
    if (!is_pair(first, last))
        return;
    size_t both = strlen(quotes[first]) + strlen(quotes[last]);
    if (both > *len)
        return;
    *text += strlen(quotes[first]);
    *len -= both;
}
