/* advice: translates a node's error response into the terms of the command line. The HTTP client
 * calls it when a node refuses a request. Does no I/O.
 *
 * A node writes its errors as JSON problem documents for users of the HTTP API. The routes, headers
 * and form fields that they mention are replaced by commands, flags and variables. */
#ifndef CLI_ADVICE_H
#define CLI_ADVICE_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

enum advice_token {
    ADVICE_NO_TOKEN,
    ADVICE_USER_TOKEN, /* the token in $TESTMESH_TOKEN */
    ADVICE_OPERATOR_TOKEN,
};

struct advice_refusal {
    const char *url; /* the address of the node */
    long status;
    const json_t *problem;   /* the response body: any JSON value, or NULL */
    enum advice_token token; /* the kind of token that the request carried */
};

/* Appends the reason, and a second line with a hint if there is one; no line break at the end. */
void advice_put(const struct advice_refusal *refusal, struct buf *out);

#endif
