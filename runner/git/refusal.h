/* refusal: interprets the HTTP response with which a git host refuses a clone or a commit status.
 * It finds the reason to show to the user, and how long to wait after a rate limit. No I/O. */
#ifndef GIT_REFUSAL_H
#define GIT_REFUSAL_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdint.h>

#define REFUSAL_WAIT_MAX_S 3600u
#define REFUSAL_REASON_MAX 300 /* bytes */

/* One HTTP response. Starts zeroed. */
struct refusal {
    uint32_t retry_after_s;
    uint32_t reset_s;  /* seconds until the host's rate limit is reset */
    bool is_exhausted; /* the rate limit allows no more requests */
    char body[4096];   /* the start of the body, NUL-terminated, with whitespace collapsed */
    size_t body_len;
};

/* Takes one header line. `now_s` is the time since 1970. */
void refusal_add_header(struct refusal *self, uint64_t now_s, const char *bytes, size_t len);

/* Takes the next bytes of the body. */
void refusal_add_body(struct refusal *self, const char *bytes, size_t len);

/* The wait that the host asks for, at most REFUSAL_WAIT_MAX_S; 0 if it names none. */
uint32_t refusal_wait_s(const struct refusal *self);

/* Whether the headers or the body speak of a rate limit. */
bool refusal_is_limit(const struct refusal *self);

/* Appends the body as one line of UTF-8, of at most REFUSAL_REASON_MAX bytes. "***" replaces
 * `token` (NULL: none), its form in an Authorization header, and pieces of both. */
void refusal_put_reason(const struct refusal *self, const char *token, struct buf *out);

enum refusal_packet {
    REFUSAL_OF_LIST, /* an ERR packet instead of the list of branches */
    REFUSAL_OF_PACK, /* an ERR packet instead of the pack */
    REFUSAL_ABORT,   /* a fatal error within the pack */
};

/* Fills `err` for the `text` of an error packet, quoted as by refusal_put_reason(), and returns its
 * code. Reasons: repo-commit, repo-not-found, repo-refused or repo-unreachable. */
int refusal_judge_packet(const char *text, enum refusal_packet kind, const char *token,
                         struct err *err);

/* Fills `err` with repo-refused, and returns its code. `what` is "the list of branches" or the
 * like. */
int refusal_explain(const char *what, const struct refusal *self, const char *token,
                    struct err *err);

#endif
