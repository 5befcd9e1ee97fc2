/* session: the cookie that a browser sends in place of a token, and that scripts cannot read. It
 * does no I/O.
 *
 * The value is an expiry time and a MAC of that time, keyed with the token's hash. Every node that
 * knows the token can thus verify a session without storing it, and removing the token ends its
 * sessions. For an account, the cookie holds the login ticket instead (node/request/ticket.h). */
#ifndef NODE_REQUEST_SESSION_H
#define NODE_REQUEST_SESSION_H

#include "proto/base/hash.h"

#include <stdbool.h>
#include <stdint.h>

#define SESSION_COOKIE "testmesh"
#define SESSION_S      43200 /* 12 hours */
#define SESSION_MAX    128   /* bytes of a cookie's value, with the terminating zero */

/* Writes a session for the token with the hash `token`, valid until the Unix time `until_s`.
 * Returns `out`. */
char *session_write(const struct hash *token, uint64_t until_s, char out[SESSION_MAX]);

/* Returns whether `text` is an unexpired session for the token with the hash `token`. */
bool session_is_valid_for(const char *text, const struct hash *token, uint64_t now_s);

/* Copies the value of SESSION_COOKIE from a Cookie header, which may be NULL. Returns false if the
 * cookie is absent or too long. */
bool session_find(const char *header, char out[SESSION_MAX]);

#endif
