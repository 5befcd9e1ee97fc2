/* percent: the percent escapes of URLs (RFC 3986, section 2.1). */
#ifndef BASE_PERCENT_H
#define BASE_PERCENT_H

#include "proto/base/buf.h"

/* Appends `text`, with an escape for each byte that is neither unreserved nor in `keep`. */
void percent_encode(const char *text, const char *keep, struct buf *out);

/* Appends the bytes that `text` stands for, unless `out` is NULL. Returns false if it has "%00", or
 * a "%" without two hexadecimal digits, which is copied. */
bool percent_decode(const char *text, size_t len, bool plus_is_space, struct buf *out);

#endif
