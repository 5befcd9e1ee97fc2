/* session: what a browser sends in place of a token: a cookie that no script can read. Pure.
 *
 * Its text is the time at which it ends, and a MAC of that under a key that follows from the token.
 * So each node that knows the token can check it, none keeps it, and it ends with the token. For an
 * account it is the ticket itself (node/request/ticket.h). */
#ifndef NODE_REQUEST_SESSION_H
#define NODE_REQUEST_SESSION_H

#include "proto/base/hash.h"

#include <stdbool.h>
#include <stdint.h>

#define SESSION_COOKIE "testmesh"
#define SESSION_S      43200 /* 12 hours */
#define SESSION_MAX    128   /* bytes of a text, with its end */

/* Writes the session of a token, of which `token` is the hash. Returns `out`. */
char *session_write(const struct hash *token, uint64_t until_s, char out[SESSION_MAX]);

/* Says whether `text` is a session of that token that has not ended. */
bool session_is_valid_for(const char *text, const struct hash *token, uint64_t now_s);

/* Finds our cookie in a Cookie header, which may be NULL. False where there is none. */
bool session_find(const char *header, char out[SESSION_MAX]);

#endif
