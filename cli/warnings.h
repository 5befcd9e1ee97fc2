/* warnings: formats an evaluation's warnings, which are the node's reasons to doubt its marks or to
 * withhold them. Does no I/O. */
#ifndef CLI_WARNINGS_H
#define CLI_WARNINGS_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

/* `document` is the JSON of GET /evaluation/<id> or of its /check; it is borrowed. A document
 * without the fields "warnings" and "withheld", or NULL, has no warnings. */

/* Returns the reason why nobody has a mark, borrowed from the document, or NULL. */
const char *warnings_withheld(const json_t *document);

/* Appends one line for each warning, safe for a terminal: first "error: …" with the reason if
 * the marks are withheld, then "warning: …". Returns the number of lines. */
size_t warnings_put(const json_t *document, bool colour, struct buf *out);

/* Returns whether a warning about `path` contains the text `why`, so that the caller need not print
 * it again. A NULL `path` matches any. */
bool warnings_include(const json_t *document, const char *path, const char *why);

#endif
