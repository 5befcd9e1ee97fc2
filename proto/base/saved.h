/* saved: normalises text files that users have saved, such as settings, rosters and lists of
 * tokens, before they are parsed.
 *
 * Text is UTF-8, or UTF-16 with a byte order mark. No other encoding is guessed. Windows writes
 * CRLF, and text pasted from a web page or a chat has unusual spaces and invisible characters. */
#ifndef BASE_SAVED_H
#define BASE_SAVED_H

#include "proto/base/buf.h"

/* The end of the message that refuses a garbled value. */
#define SAVED_NOT_UTF8 "is not UTF-8; save the file as UTF-8"

/* Loads glibc's module for UTF-16 for the rest of the process. Call it before the process starts
 * threads or loses access to the system's files. */
void saved_prepare(void);

/* Appends the text as UTF-8 without its byte order mark. Invalid bytes become U+FFFD, and zeros are
 * dropped. Returns the number of the first line with either, from 1, or 0 if there is none. Writes
 * at most 3 bytes for each byte of input. */
size_t saved_decode(const void *bytes, size_t len, struct buf *out);

/* Like saved_decode(), but also applies saved_blanks(), and ends every line with '\n'. */
size_t saved_text(const void *bytes, size_t len, struct buf *out);

/* Appends UTF-8 text in the encoding of the file `model`, with a byte order mark if it has one. */
void saved_encode_like(const void *model, size_t model_len, const struct buf *text,
                       struct buf *out);

/* Whether a part of a decoded text was in another encoding. It then has U+FFFD, or the control
 * characters that remain of letters such as Polish or Cyrillic ones in UTF-16 without a mark. */
bool saved_is_garbled(const char *text);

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
