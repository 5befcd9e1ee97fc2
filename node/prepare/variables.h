/* variables: the secret environment variables of an evaluation. Pure.
 *
 * Their values are in no document, no log and no stored output. In memory they lie in pages of
 * their own (wipe.h). */
#ifndef NODE_PREPARE_VARIABLES_H
#define NODE_PREPARE_VARIABLES_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdbool.h>

#define VARIABLES_BYTES    32768 /* of all names and values: WIRE_ENV_MAX */
#define VARIABLES_MAX      128   /* DOC_WORDS_MAX */
#define VARIABLES_MASK_MIN 8     /* bytes; a shorter value would be found everywhere */

struct variables {
    char *bytes; /* NAME=VALUE and a zero byte each; owned; NULL: there are none */
    size_t len;
};

/* Says whether the `len` bytes are letters, digits and underscores that begin with no digit. */
bool variables_is_name(const char *name, size_t len);

/* Reads a JSON object of names and values, and wipes `json`. No message has a part of a value.
 * Errors: ERR_UNPROCESSABLE "bad-option"; `out` is empty then. */
int variables_read(struct variables *out, char *json, size_t len, struct err *err) ERR_CHECKED;

/* Copies the `bytes` of another node's or of a file's. Returns false, and leaves `out` empty, if
 * they have another form. */
bool variables_copy(struct variables *out, const char *bytes, size_t len);

void variables_fini(struct variables *self);

/* The NAME=VALUE behind `at`, the first one for NULL; NULL behind the last. Borrowed. */
const char *variables_next(const struct variables *self, const char *at);

/* Replaces each value in `text` by "***". So it does with the parts of a value between the
 * characters that Python or JSON escape, and with a beginning or an end that pytest or the harness
 * left of it in shortening; each from VARIABLES_MASK_MIN bytes. */
void variables_mask(const struct variables *self, struct buf *text);

/* The same in a zero-terminated text, which does not grow. */
void variables_mask_text(const struct variables *self, char *text);

/* The same in the lines of verdict_conclude(): in texts, and in the parameters of test ids. */
void variables_mask_cases(const struct variables *self, struct buf *cases);

#endif
