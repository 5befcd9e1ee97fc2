#include "proto/base/percent.h"

#include <ctype.h>
#include <sodium.h>
#include <string.h>

void percent_encode(const char *text, const char *keep, struct buf *out)
{
    for (const unsigned char *at = (const unsigned char *)text; *at; at++)
        buf_printf(out, isalnum(*at) || strchr("-._~", *at) || strchr(keep, *at) ? "%c" : "%%%02X",
                   *at);
}

bool percent_decode(const char *text, size_t len, bool plus_is_space, struct buf *out)
{
    bool is_valid = true;
    for (size_t i = 0; i < len; i++) {
        unsigned char byte = plus_is_space && text[i] == '+' ? ' ' : (unsigned char)text[i];
        if (byte == '%') {
            bool is_escape =
                len - i >= 3 && sodium_hex2bin(&byte, 1, text + i + 1, 2, NULL, NULL, NULL) == 0;
            is_valid = is_valid && is_escape && byte != 0;
            i += is_escape ? 2 : 0;
        }
        if (out)
            buf_putc(out, (char)byte);
    }
    return is_valid;
}
