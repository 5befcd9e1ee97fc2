/* str: small functions on C strings that <string.h> lacks. They compare bytes, so letter case
 * matters and the locale does not. */
#ifndef BASE_STR_H
#define BASE_STR_H

#include <stddef.h>

bool str_starts_with(const char *text, const char *prefix);
bool str_ends_with(const char *text, const char *suffix);

/* Whether `text` has the whole `line`, followed by a line feed. False for an empty `line`. */
bool str_has_line(const char *text, const char *line);

/* Returns an owned copy, or NULL if `text` is NULL. */
char *str_dup_or_null(const char *text);

/* Returns an owned copy of `len` bytes without a terminal's escape sequences (ECMA-48), such as
 * colours. A zero byte becomes a space; other control characters stay. */
char *str_strip_escapes(const char *bytes, size_t len);

/* The comparator of qsort() and bsearch() for an array of pointers to strings. */
int str_compare_items(const void *a, const void *b);

#endif
