#include "proto/base/utf8.h"

#include <utf8proc.h>

size_t utf8_length(const void *bytes, size_t left)
{
    utf8proc_int32_t point;
    utf8proc_ssize_t len = utf8proc_iterate(bytes, (utf8proc_ssize_t)left, &point);
    return len > 0 ? (size_t)len : 0;
}

size_t utf8_columns(const char *text, size_t len)
{
    size_t columns = 0;
    for (const char *end = text + len; text < end;) {
        utf8proc_int32_t point;
        utf8proc_ssize_t step = utf8proc_iterate((const void *)text, end - text, &point);
        /* utf8proc gives no column to spacing marks, such as vowels of Hindi, but terminals do. */
        bool is_one = step <= 1 || utf8proc_category(point) == UTF8PROC_CATEGORY_MC;
        columns += is_one ? 1 : (size_t)utf8proc_charwidth(point);
        text += step > 0 ? step : 1;
    }
    return columns;
}

void utf8_repair(const char *text, size_t len, size_t max, struct buf *out)
{
    size_t start = out->len;
    for (size_t i = 0; i < len;) {
        size_t step = utf8_length(text + i, len - i);
        size_t add = step ? step : 3;
        if (out->len - start + add > max)
            return;
        buf_append(out, step ? text + i : "\xef\xbf\xbd", add);
        i += step ? step : 1;
    }
}

bool utf8_is_ascii(const char *text)
{
    while (*text && (unsigned char)*text < 0x80)
        text++;
    return !*text;
}

bool utf8_is_valid(const char *text, size_t len)
{
    for (size_t i = 0; i < len;) {
        size_t step = (unsigned char)text[i] < 0x80 ? 1 : utf8_length(text + i, len - i);
        if (!step)
            return false;
        i += step;
    }
    return true;
}
