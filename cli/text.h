/* text: words for a terminal. Pure. Names and messages come from strangers: nothing of theirs
 * reaches a terminal without text_safe(). */
#ifndef CLI_TEXT_H
#define CLI_TEXT_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Appends at most `max` bytes of `text` (and "…" where there were more), with line breaks as blanks
 * and every other control character as '?', so that no escape sequence survives, and no override
 * of the direction of writing. */
void text_safe(const char *text, size_t max, struct buf *out);

/* As text_safe(), with line breaks and tabs kept. */
void text_safe_lines(const char *text, size_t max, struct buf *out);

/* Columns that UTF-8 text takes: two for an East Asian character, none for a combining accent or
 * a colour. */
size_t text_columns(const char *text);

/* Appends `text`, cut with "…" at `width` columns, and filled with blanks to it where `fill`. */
void text_cell(const char *text, size_t width, bool fill, struct buf *out);

/* Appends `text`, with "…" in place of its beginning if it has more than `width` columns. */
void text_end(const char *text, size_t width, struct buf *out);

/* Appends lines, and breaks those of more than `width` columns at spaces; 0: no limit. The rest of
 * a line is indented by `hang` more than its beginning. A word that is too long stays whole, so that
 * it can be copied. */
void text_fold(const char *text, size_t width, size_t hang, struct buf *out);

/* Appends a line with these members of an object as fields; those that are neither text nor number
 * are empty, and what a spreadsheet would take for a formula stays text. NULL for `item` gives the
 * line of their names. */
void text_csv_row(const json_t *item, const char *const *keys, size_t count, struct buf *out);

/* "0.31 s", "12.4 s", "3m 05s", "2h 10m". */
void text_duration(double seconds, struct buf *out);

/* Appends a mark from a node's JSON as every output shows it: "13.13" for 13.125. */
void text_mark(double mark, struct buf *out);

/* "812 B", "3.4 MiB". */
void text_size(uint64_t bytes, struct buf *out);

enum text_style { TEXT_PLAIN, TEXT_GOOD, TEXT_BAD, TEXT_ODD, TEXT_DIM, TEXT_BOLD };

/* Appends `text` in a colour, or plain where `colour` is false. */
void text_styled(enum text_style style, const char *text, bool colour, struct buf *out);

#endif
