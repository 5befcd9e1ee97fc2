/* scopes: the rights of a token or an account, as a set of bits, and their names in token files and
 * options. A node checks them for each request. */
#ifndef BASE_SCOPES_H
#define BASE_SCOPES_H

#include "proto/base/buf.h"

#include <stddef.h>

enum scope {
    SCOPE_RUN = 1 << 0,      /* scripts and stress tests */
    SCOPE_EVALUATE = 1 << 1, /* staff: everything about all evaluations */
    SCOPE_SUBMIT = 1 << 2,   /* one's own evaluations */
    SCOPE_READ = 1 << 3,     /* everything, read-only */
    SCOPE_METRICS = 1 << 4,
};

#define SCOPE_COUNT  5
#define SCOPE_NAMES  "run, evaluate, submit, read and metrics"
#define SCOPES_STAFF (SCOPE_RUN | SCOPE_EVALUATE) /* the default for a token without scopes */

/* The name of the scope `1 << bit`; static. `bit` is below SCOPE_COUNT. */
const char *scope_name(unsigned bit);

/* Returns the scope of that name, in any letter case; 0 if there is none. */
unsigned scope_find(const char *name, size_t len);

/* Reads names that commas separate. Returns 0 for an empty list or an unknown name. */
unsigned scopes_read(const char *text);

/* Appends the names of `scopes`, with `separator` between them. */
void scopes_put(unsigned scopes, const char *separator, struct buf *out);

#endif
