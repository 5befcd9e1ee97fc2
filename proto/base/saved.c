/* Normalises a user's text file in three passes: convert to UTF-8, replace special spaces, and
 * unify line ends. The last two passes only shrink the text, and so work in place. */
#include "proto/base/saved.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <ctype.h>
#include <iconv.h>
#include <stdint.h>
#include <string.h>

#define UTF8_MARK   "\xef\xbb\xbf"
#define REPLACEMENT "\xef\xbf\xbd"

/* ---- encodings ------------------------------------------------------------------------------- */

void saved_prepare(void)
{
    static iconv_t kept; /* glibc unloads a module that no converter uses */
    if (!kept)
        kept = iconv_open("UTF-8", "UTF-16LE");
}

/* Returns iconv's name of the UTF-16 whose byte order mark begins the bytes, or NULL. */
static const char *find_utf16(const char *bytes, size_t len)
{
    if (len >= 2 && memcmp(bytes, "\xff\xfe", 2) == 0)
        return "UTF-16LE";
    return len >= 2 && memcmp(bytes, "\xfe\xff", 2) == 0 ? "UTF-16BE" : NULL;
}

/* Converts between UTF-8 and UTF-16. A unit of UTF-16 that cannot be converted becomes the byte
 * 0xff, which is invalid in UTF-8. So does every unit if the system lacks the converter. */
static void convert(const char *to, const char *from, const char *bytes, size_t len,
                    struct buf *out)
{
    iconv_t converter = iconv_open(to, from);
    bool is_open = (intptr_t)converter != -1;
    size_t room = 2 * len;
    char *in = (char *)(uintptr_t)bytes, *start = buf_reserve(out, room), *end = start;
    while (len > 0 && (!is_open || iconv(converter, &in, &len, &end, &room) == (size_t)-1)) {
        size_t unit = len < 2 ? len : 2;
        *end++ = '\xff';
        room--;
        in += unit;
        len -= unit;
    }
    buf_added(out, (size_t)(end - start));
    if (is_open)
        iconv_close(converter);
}

/* Returns the offset of the first unit of UTF-16LE that ends a line of single bytes, as `echo >>`
 * appends it; else `len`. Such a line would become CJK, and its end a lone letter of Gurmukhi or
 * Gujarati. In real text, that letter follows a space or a sign, or stands beside another one. */
static size_t find_appended_line(const unsigned char *at, size_t len)
{
    for (size_t i = 4; i + 1 < len; i += 2) {
        bool follows_bytes = at[i - 1] > ' ' || (at[i - 1] == ' ' && isprint(at[i - 2]));
        if (at[i + 1] == '\n' &&
            (at[i] == '\r' || (follows_bytes && (i + 3 >= len || at[i + 3] != '\n'))))
            return i;
    }
    return len;
}

size_t saved_decode(const void *bytes, size_t len, struct buf *out)
{
    owned_buf converted = BUF_INIT;
    const char *at = bytes, *utf16 = find_utf16(at, len);
    if (utf16) {
        size_t end = *at == '\xff' ? find_appended_line(bytes, len) : len;
        buf_reserve(&converted, 2 * len); /* a reallocation would leave a copy */
        convert("UTF-8", utf16, at, end, &converted);
        if (end < len) {
            buf_putc(&converted, '\xff');
            convert("UTF-8", utf16, at + end + 2, len - end - 2, &converted);
        }
        at = converted.data;
        len = converted.len;
    }
    size_t line = 1, bad_line = 0;
    for (size_t i = len >= 3 && memcmp(at, UTF8_MARK, 3) == 0 ? 3 : 0, step; i < len; i += step) {
        step = utf8_length(at + i, len - i);
        if (!bad_line && (!step || !at[i]))
            bad_line = line;
        if (at[i])
            buf_append(out, step ? at + i : REPLACEMENT, step ? step : 3);
        line += at[i] == '\r' || (at[i] == '\n' && (i == 0 || at[i - 1] != '\r'));
        step += !step;
    }
    if (utf16)
        explicit_bzero(converted.data, converted.len); /* it may hold tokens */
    return bad_line;
}

void saved_encode_like(const void *model, size_t model_len, const struct buf *text, struct buf *out)
{
    owned_buf marked = BUF_INIT;
    const char *utf16 = find_utf16(model, model_len);
    if (utf16 || (model_len >= 3 && memcmp(model, UTF8_MARK, 3) == 0))
        buf_puts(&marked, UTF8_MARK);
    utf8_repair(buf_str(text), text->len, SIZE_MAX, &marked);
    if (utf16)
        convert(utf16, "UTF-8", marked.data, marked.len, out);
    else
        buf_append(out, buf_str(&marked), marked.len);
}

bool saved_is_garbled(const char *text)
{
    return strstr(text, REPLACEMENT) || strpbrk(text, "\1\2\3\4\5\6");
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

size_t saved_text(const void *bytes, size_t len, struct buf *out)
{
    size_t start = out->len;
    size_t bad_line = saved_decode(bytes, len, out);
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
    return bad_line;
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
