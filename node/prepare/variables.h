/* variables: the secret environment variables of an evaluation. This module parses them from the
 * request, and masks their values in the output of jobs. Pure.
 *
 * The values are in no document, no log and no stored output. In memory they lie in pages of their
 * own, which are wiped when freed (wipe.h). */
#ifndef NODE_PREPARE_VARIABLES_H
#define NODE_PREPARE_VARIABLES_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#define VARIABLES_BYTES    32768 /* the limit for all names and values; equals WIRE_ENV_MAX */
#define VARIABLES_MAX      128   /* the limit on their number; equals DOC_WORDS_MAX */
#define VARIABLES_MASK_MIN 8     /* shorter values are not masked: they would match everywhere */

struct variables {
    char *bytes; /* consecutive zero-terminated NAME=VALUE strings; owned; NULL if there are none */
    size_t len;
};

/* Says whether the `len` bytes are letters, digits and underscores that begin with no digit. */
bool variables_is_name(const char *name, size_t len);

/* Reads a JSON object of names and values, and wipes `json`. Error messages never quote a value.
 * Errors: ERR_UNPROCESSABLE "bad-option"; `out` is empty then. */
int variables_read(struct variables *out, char *json, size_t len, struct err *err) ERR_CHECKED;

/* Copies variables that come from another node or from a file, in the format of `variables.bytes`.
 * Returns false, and leaves `out` empty, if they are malformed. */
bool variables_copy(struct variables *out, const char *bytes, size_t len);

void variables_fini(struct variables *self);

/* Returns the NAME=VALUE after `at`, or the first if `at` is NULL; borrowed. Returns NULL at the
 * end. */
const char *variables_next(const struct variables *self, const char *at);

/* Replaces each value in `text` by "***". Also masks the parts of a value between characters that
 * Python or JSON would escape, and a value's beginning or end where the text was truncated. Only
 * matches of at least VARIABLES_MASK_MIN bytes count. */
void variables_mask(const struct variables *self, struct buf *text);

/* Masks a zero-terminated string in place. It never grows. */
void variables_mask_text(const struct variables *self, char *text);

/* Masks the JSON lines with the results of single tests: their messages and output, and the
 * parameters in test ids. */
void variables_mask_cases(const struct variables *self, struct buf *cases);

#endif
