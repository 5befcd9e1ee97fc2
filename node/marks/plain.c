#include "node/marks/plain.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <string.h>

/* C0, DEL, C1, U+202A to U+202E and U+2066 to U+2069. `at` is a valid character. */
static bool is_control(const unsigned char *at)
{
    if (at[0] == 0xe2)
        return (at[1] == 0x80 && at[2] >= 0xaa && at[2] <= 0xae) ||
               (at[1] == 0x81 && at[2] >= 0xa6 && at[2] <= 0xa9);
    if (at[0] == 0xc2)
        return at[1] <= 0x9f;
    return (at[0] < 0x20 && at[0] != '\n' && at[0] != '\t') || at[0] == 0x7f;
}

char *plain_text(const char *text)
{
    owned_buf out = BUF_INIT;
    owned_mem char *stripped = str_strip_escapes(text, strlen(text));
    const unsigned char *at = (const unsigned char *)stripped, *end = at + strlen(stripped);
    while (at < end) {
        size_t len = utf8_length(at, (size_t)(end - at));
        if (len == 0)
            buf_puts(&out, "\xef\xbf\xbd");
        else if (!is_control(at))
            buf_append(&out, at, len);
        at += len > 0 ? len : 1;
    }
    return buf_steal(&out);
}
