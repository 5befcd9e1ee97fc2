/* tokens: reads secret tokens from files, variables and form fields, for both nodes and the client.
 *
 * Users paste tokens with their surroundings, such as a line end, quotes, `Bearer` or
 * `GITHUB_TOKEN=`, and these are removed. Errors never quote a file's content, and buffers are
 * wiped after use. */
#ifndef BASE_TOKENS_H
#define BASE_TOKENS_H

#include "proto/base/err.h"

#include <stddef.h>

/* Moves `*text` and `*len` to the token itself. Skips surrounding whitespace and quotes, `Bearer`,
 * and a leading `NAME=` or `NAME:` if the name ends with a word such as "token" or "key". The login
 * in `deploy-token:TOKEN` is kept. */
void token_narrow(const char **text, size_t *len);

/* Receives each token, which is valid only during the call. A nonzero result stops the reading. */
typedef int token_fn(void *arg, const char *token, struct err *err);

/* Calls `fn` for the token on each line of a file's bytes. Skips blank lines, and comments, whose #
 * begins a line or follows whitespace. Returns the result of `fn`, and adds the line number to its
 * error. */
int tokens_each(const void *bytes, size_t len, token_fn *fn, void *arg,
                struct err *err) ERR_CHECKED;

/* Like tokens_each(), for the file at `path`. Errors: ERR_INVALID if other users may access it or
 * it has no token; ERR_NOT_FOUND; ERR_TOO_LARGE over 1 MiB; ERR_IO. */
int tokens_read(const char *path, token_fn *fn, void *arg, struct err *err) ERR_CHECKED;

#endif
