/* saved: a text file as people and their programs save it, as one kind of text.
 *
 * Editors put a byte-order mark in front, Windows writes UTF-16 and two characters a line end, old
 * programs write bytes of a code page, and what is copied from a page or a chat brings blanks that
 * are none. Whatever people write for this program is read through here. */
#ifndef BASE_SAVED_H
#define BASE_SAVED_H

#include "proto/base/buf.h"

/* Appends the text as UTF-8 without a byte-order mark, each line ended by one '\n'. UTF-16 is known
 * by its mark, or by the zeros of plain letters; bytes that are no UTF-8 are read as Windows-1252,
 * what Western programs write. Zero characters are left out, as is what saved_blanks() takes. At
 * most 3 bytes are written for one that is read. */
void saved_text(const void *bytes, size_t len, struct buf *out);

/* As saved_text(), with line ends and blanks as they were. Returns false where the characters are
 * guessed, since the bytes are no Unicode. */
bool saved_decode(const void *bytes, size_t len, struct buf *out);

/* Makes every blank behind `start` one that programs know, and takes away what nobody sees: marks
 * of no width, and those for the direction of writing. */
void saved_blanks(struct buf *text, size_t start);

/* Narrows a text: without the blanks and line ends around it, and saved_unquote() also without one
 * pair of quotes, straight or typographic, around what is left. */
void saved_trim(const char **text, size_t *len);
void saved_unquote(const char **text, size_t *len);

/* Returns the length of the quoted part that a text begins with, quotes included; 0 if there is
 * none, or if it is not closed. */
size_t saved_quoted_length(const char *text, size_t len);

#endif
