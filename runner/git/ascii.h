/* ascii: character classes for parsing git URLs. Unlike <ctype.h> they ignore the locale, so a byte
 * above 0x7f is never a letter or a digit. */
#ifndef GIT_ASCII_H
#define GIT_ASCII_H

static inline bool ascii_is_digit(char c) { return c >= '0' && c <= '9'; }
static inline char ascii_lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c + 32) : c; }
static inline bool ascii_is_alnum(char c)
{
    return ascii_is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
}

#endif
