/* ini: the parser of testmesh.ini, as people write it.
 *
 *     # a comment
 *     [section]
 *     key = value          ; a comment behind a blank
 *     other: "value"
 *     list = one
 *         two              a line further in goes on with the value
 *
 * Pure. Nothing is refused but what has no meaning: ini_keys.h names the keys, and the caller
 * checks the values. */
#ifndef BASE_INI_H
#define BASE_INI_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/ini_keys.h"

#include <stddef.h>

#define INI_NAME_MAX  1024 /* bytes of a section's name, and of a key */
#define INI_VALUE_MAX 16384

struct json_out;

struct ini_row {
    const char *section; /* "" in front of the first; blanks around it are gone */
    const char *key;     /* in [env], without a leading "export" */
    const char *value;   /* lines further in are behind a '\n' each; "" for a key alone */
    const char *text;    /* the value with its quotes and empty lines, for lists of quoted items */
    unsigned line;       /* of the key, from 1 */
    unsigned section_line;
    enum ini_kind kind;
    bool has_semicolon_comment;
};

/* Called for each key, in order; what it borrows lives for the call. Anything but 0 ends the
 * reading, and is what ini_read() returns. */
typedef int ini_row_fn(void *arg, const struct ini_row *row, struct err *err);

/* Appends what one value says: without a comment behind it, blanks and quotes around it. */
void ini_value(const char *text, size_t len, struct buf *out);

/* Reads a text of saved_text(). Errors: ERR_INVALID with the line, and what `fn` returns. */
int ini_read(const char *text, ini_row_fn *fn, void *arg, struct err *err) ERR_CHECKED;

/* As ini_read(), for a file that is never refused. A line that cannot be parsed is a row of the
 * kind INI_MISTAKE, whose value is the reason, and values have any length. `fn` must return 0. */
void ini_read_all(const char *text, ini_row_fn *fn, void *arg);

/* Whether the text has the section, even an empty one. Ignores letter case and mistakes. */
bool ini_has_section(const char *text, const char *name);

/* Adds a row to the open list, for Python: [section, key, value, line, text]. The section is named
 * as in the table of keys. Mistakes and the rows of unknown sections are left out. */
void ini_put_row(struct json_out *json, const struct ini_row *row);

#endif
