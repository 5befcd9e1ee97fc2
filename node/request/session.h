/* session: the cookie that a browser sends in place of a token, and that scripts cannot read. It
 * does no I/O.
 *
 * The value has these fields in hex, with their numbers of digits:
 *
 *     expiry 12 | slot 3 | account 14 | epoch 8 | MAC 64
 *
 * The MAC is keyed with the hash of a token, or of the account's ticket without an expiry
 * (node/request/ticket.h). Every node can thus verify a session without storing it, and removing
 * the token ends its sessions.
 *
 * A log-out is a fact in the document SESSION_LOG_OUTS. Its key is the user and the session's
 * random slot, and its revision is the session's expiry. It ends the sessions of that slot that
 * expire no later. A user thus has at most SESSION_SLOTS facts, and another session of the user
 * ends too with a chance of one in SESSION_SLOTS. */
#ifndef NODE_REQUEST_SESSION_H
#define NODE_REQUEST_SESSION_H

#include "proto/base/hash.h"

#include <stdint.h>

#define SESSION_COOKIE "testmesh"
#define SESSION_S      43200 /* 12 hours */
#define SESSION_MAX    128   /* bytes of a cookie's value, with the terminating zero */

#define SESSION_SLOTS    4096
#define SESSION_LOG_OUTS UINT64_C(0x6c6f676f7574) /* "logout" */

struct session {
    uint64_t until_s; /* Unix time */
    uint32_t slot;
    uint64_t account; /* 0 for the session of a token */
    uint32_t epoch;   /* of the account's ticket */
};

/* Writes a session for the token with the hash `token`. Returns `out`. */
char *session_write(const struct session *self, const struct hash *token, char out[SESSION_MAX]);

/* Reads the fields without verifying them. Returns false if `text` lacks the form of a session. */
bool session_read(struct session *self, const char *text);

/* Returns whether `text` is an unexpired session for the token with the hash `token`. */
bool session_is_valid_for(const char *text, const struct hash *token, uint64_t now_s);

/* Copies the value of SESSION_COOKIE from a Cookie header, which may be NULL. Returns false if the
 * cookie is absent or too long. */
bool session_find(const char *header, char out[SESSION_MAX]);

#endif
