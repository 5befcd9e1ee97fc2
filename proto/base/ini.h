/* ini: the parser of testmesh.ini, the settings file of a project or of an instructor's tests. Both
 * nodes and the client use it. Does no I/O.
 *
 *     # a comment
 *     [section]
 *     key = value          ; a comment after whitespace
 *     other: "value"
 *     list = one
 *         two              an indented line continues the value
 *
 * The parser refuses only lines that it cannot interpret. It classifies each key by the table of
 * setting.h, and leaves the values for the caller to check. */
#ifndef BASE_INI_H
#define BASE_INI_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/setting.h"

#include <stddef.h>

#define INI_NAME_MAX  1024 /* bytes of a section's name, and of a key */
#define INI_VALUE_MAX 16384

/* The note on a repeated key, after its name. */
#define INI_REPEATED "is set again, and only the last value counts"

/* The remark on a row for which ini_is_garbled() holds. */
#define INI_GARBLED "the setting is not UTF-8; save the file as UTF-8"

struct json_out;

struct ini_row {
    const char *section; /* trimmed; "" before the first section */
    const char *key;     /* in [env], without a leading "export" */
    const char *value;   /* continuation lines are joined by '\n'; "" for a key alone */
    const char *text;    /* the value with its quotes and empty lines, for lists of quoted items */
    unsigned line;       /* the key's line number, from 1 */
    enum setting setting;
    bool is_repeated; /* an earlier line has the same key of [testmesh] */
    bool has_semicolon_comment;
};

/* Receives each key, in order. An unknown section is one row without a key, at the line of its
 * name. The row is valid only during the call. A nonzero result stops the parser, and is returned
 * by ini_read(). */
typedef int ini_row_fn(void *arg, const struct ini_row *row, struct err *err);

/* Appends a single value without its trailing comment, surrounding whitespace and quotes. */
void ini_value(const char *text, size_t len, struct buf *out);

/* Parses UTF-8 text with '\n' line ends, as saved_text() produces it. Errors: ERR_INVALID with the
 * line number, and those of `fn`. */
int ini_read(const char *text, ini_row_fn *fn, void *arg, struct err *err) ERR_CHECKED;

/* As ini_read(), for a file that is never refused. A line that cannot be parsed is a row with
 * SETTING_MISTAKE, whose value is the reason, and values have any length. `fn` must return 0. */
void ini_read_all(const char *text, ini_row_fn *fn, void *arg);

/* Whether the text has the section, even an empty one. Ignores letter case and mistakes. */
bool ini_has_section(const char *text, const char *name);

/* Whether the key or the value was saved in an encoding that saved_text() does not read. */
bool ini_is_garbled(const struct ini_row *row);

/* Returns an owned message if the row cannot be parsed, is garbled, has an unknown section or key,
 * or has a value that its type does not allow. Otherwise returns NULL. */
char *ini_explain_mistake(const struct ini_row *row);

/* Appends [section, key, value, line, text, mistake, is_for_project] to an open JSON array,
 * as describe_settings.py explains. The section's name and a date get their normal form. Lines that
 * cannot be parsed and the rows of unknown sections are left out. */
void ini_put_row(struct json_out *json, const struct ini_row *row);

#endif
