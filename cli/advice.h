/* advice: a node's refusal, in the terms of the command line. Pure.
 *
 * A node writes its problem documents for users of the HTTP API. Here routes, headers and form
 * fields become commands, flags and variables. */
#ifndef CLI_ADVICE_H
#define CLI_ADVICE_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

enum advice_token {
    ADVICE_NO_TOKEN,
    ADVICE_USER_TOKEN, /* of $TESTMESH_TOKEN */
    ADVICE_OPERATOR_TOKEN,
};

struct advice_refusal {
    const char *url; /* of the node */
    long status;
    const json_t *problem;   /* the body; any JSON value, or NULL */
    enum advice_token token; /* that the request had */
};

/* Appends the reason, and a second line with a hint if there is one; no line break at the end. */
void advice_put(const struct advice_refusal *refusal, struct buf *out);

#endif
