#include "proto/base/repeats.h"

#include "proto/base/str.h"

#include <string.h>

#define BEFORE_ADDRESS " at 0x"

void repeats_put_stable(const char *message, struct buf *out)
{
    for (const char *at = message; *at;) {
        if (str_starts_with(at, BEFORE_ADDRESS))
            at += strlen(BEFORE_ADDRESS) + strspn(at + strlen(BEFORE_ADDRESS), "0123456789abcdef");
        else if (str_starts_with(at, "/tmp/"))
            at += strcspn(at, "'\" \n");
        else
            buf_putc(out, *at++);
    }
}
