/* token_line: parses one line of a node's token file, once its comment and surrounding whitespace
 * are removed. Used by a starting node, and by `testmesh token new`.
 *
 *     TOKEN
 *     TOKEN scope=submit,read name=Ana Silva
 *
 * The fields are optional and may come in either order. A value ends at the next field. */
#ifndef BASE_TOKEN_LINE_H
#define BASE_TOKEN_LINE_H

#include "proto/base/err.h"

#define TOKEN_NAME_MAX 64 /* bytes */

struct token_line {
    char *token;                   /* owned */
    unsigned scopes;               /* the token's rights (enum scope); SCOPES_STAFF by default */
    char name[TOKEN_NAME_MAX + 1]; /* "" if the line has none */
};

/* Parses `line` into `out`, which needs token_line_fini() even after an error. Errors: ERR_INVALID,
 * which never quotes the secret line. */
int token_line_read(struct token_line *out, const char *line, struct err *err) ERR_CHECKED;

/* Wipes and frees the token. */
void token_line_fini(struct token_line *self);

#define owned_token_line __attribute__((cleanup(token_line_fini))) struct token_line

#endif
