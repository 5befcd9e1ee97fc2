/* saved: normalises text files that users have saved, such as settings, rosters and lists of
 * tokens, before they are parsed.
 *
 * Editors add a byte-order mark, Windows writes UTF-16 and CRLF, old programs use a code page, and
 * text pasted from a web page or a chat contains unusual spaces and invisible characters. */
#ifndef BASE_SAVED_H
#define BASE_SAVED_H

#include "proto/base/buf.h"

/* Appends the text as UTF-8 with '\n' line ends, without a byte-order mark or NUL characters, and
 * applies saved_blanks(). UTF-16 is recognised by its byte-order mark, or by the zero bytes of
 * ASCII letters. Invalid UTF-8 is read as Windows-1252. Writes at most 3 bytes for each byte of
 * input. */
void saved_text(const void *bytes, size_t len, struct buf *out);

/* Like saved_text(), but leaves line ends and whitespace unchanged. Returns false if the bytes are
 * not Unicode, so that Windows-1252 was guessed. */
bool saved_decode(const void *bytes, size_t len, struct buf *out);

/* From offset `start` on, replaces Unicode spaces by ASCII whitespace, and removes invisible
 * characters such as zero-width spaces and direction marks. */
void saved_blanks(struct buf *text, size_t start);

/* saved_trim() moves `*text` and `*len` to exclude surrounding whitespace. saved_unquote() then
 * also excludes one pair of straight or typographic quotes. */
void saved_trim(const char **text, size_t *len);
void saved_unquote(const char **text, size_t *len);

/* Returns the length of the quoted part that a text begins with, quotes included; 0 if there is
 * none, or if it is not closed. */
size_t saved_quoted_length(const char *text, size_t len);

#endif
