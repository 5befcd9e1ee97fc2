/* http: requests to one node (libcurl). Blocking. Answers are bounded. */
#ifndef CLI_HTTP_H
#define CLI_HTTP_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HTTP_ANSWER_MAX (64 * 1024 * 1024) /* 300 projects of 100 modules take about a tenth */
#define HTTP_ETAG_MAX   128
#define HTTP_KEY_BYTES  33

/* A part of multipart/form-data; ends with a NULL name. */
struct http_part {
    const char *name;
    const char *path;      /* a file that is sent as it is read, or NULL */
    const char *file_name; /* what the file is called there; NULL: a text is no file */
    const char *text;      /* the value where there is no path */
    size_t text_len;       /* 0: up to its zero byte */
};

/* Called about once a second and whenever bytes move. Returning true gives the request up. */
typedef bool http_tick_fn(void *arg, uint64_t sent, uint64_t to_send);

/* Called with each piece of a body. Returning false ends the request, which then succeeds. */
typedef bool http_take_fn(void *arg, const char *bytes, size_t len);

struct http_request {
    const char *method;            /* NULL: GET */
    const char *path;              /* "/evaluation/1?wait=5" */
    const struct http_part *parts; /* a body; NULL: none */
    const char *json;              /* a body, too; NULL: none */
    const struct buf *table;       /* a body of CSV in any encoding, for POST; NULL: none */
    const char *token;             /* the operator's, in place of $TESTMESH_TOKEN; NULL: none */
    const char *if_none_match;     /* an ETag; NULL or "": none */
    uint32_t timeout_ms;           /* without any byte moving; 0: 30 s */
    http_take_fn *take;            /* gets the body of a 200, which may have any length; NULL: none */
    void *take_arg;
    char key[HTTP_KEY_BYTES]; /* an Idempotency-Key from http_give_key(); "": none */
};

struct http_answer {
    long status;
    struct buf body;
    char etag[HTTP_ETAG_MAX]; /* "" where there was none */
    long retry_after_s;
    long missing_details; /* modules whose tests the body lacks */
    bool may_be_stale;    /* the node has not caught up with its mesh */
};

struct http_client;

/* Prepares for requests to `urls`: "http://host:port" without a path, or several with commas between
 * them. The first is asked; where nobody answers there, the next one is, and so on. A token in
 * $TESTMESH_TOKEN goes with each request. Returns owned, or NULL. Errors: ERR_INVALID for a URL
 * that is none. */
struct http_client *http_open(const char *urls, struct err *err) ERR_CHECKED;
void http_close(struct http_client *self_owned);

/* As http_open(), and the first request is preceded by http_check_node(). All commands use this,
 * except those that an operator needs for an upgrade. */
struct http_client *http_open_checked(const char *urls, struct err *err) ERR_CHECKED;

/* Another one for the same URLs, for requests while one is under way. Returns owned. */
struct http_client *http_again(const struct http_client *self);

/* From now on the next URL is asked, if there are several: this one broke off an answer. */
void http_turn(struct http_client *self);

/* The URL that is asked now, without a slash at its end; borrowed. */
const char *http_url(const struct http_client *self);

/* Says whether all of them can be nothing but this machine. */
bool http_is_loopback(const struct http_client *self);

void http_on_tick(struct http_client *self, http_tick_fn *tick, void *arg);

/* Sends, and fills `out` (zeroed or used before; http_answer_fini() in the end) with whatever
 * status came. Errors: ERR_UNAVAILABLE when nobody answers there, ERR_TIMEOUT, ERR_CANCELLED by the
 * tick, ERR_TOO_LARGE, ERR_IO, and those of http_check_node(). */
int http_send(struct http_client *self, const struct http_request *request, struct http_answer *out,
              struct err *err) ERR_CHECKED;

/* Finds a node that responds to /ping, and checks its version. `out` gets the response. If that is
 * a 429 or 5xx, as from a reverse proxy without a node, the check is still due: http_send() then
 * returns this response instead of sending its request. Errors: those of the transport, as in
 * http_send(); ERR_INVALID if the node's major and minor version are older than the client's. */
int http_check_node(struct http_client *self, struct http_answer *out, struct err *err) ERR_CHECKED;

/* Gives a submission a random key, with which the mesh can safely receive it twice. */
void http_give_key(struct http_request *request);

/* As http_send(), and a status of 400 or more becomes an error with the words of its problem
 * document. While the node is catching up, the request is repeated for up to a minute, at the next
 * URL if there are several. So is a request with a key that gets no response, after a timeout that
 * grows to its `timeout_ms`. That, and a response that may be stale, is noted on stderr. */
int http_expect(struct http_client *self, const struct http_request *request,
                struct http_answer *out, struct err *err) ERR_CHECKED;

/* Told why a node takes nothing now, and after how many seconds it is asked again. */
typedef void http_wait_fn(const char *why, unsigned seconds);

/* As http_expect(), but where a node has no room now (429 or 503) and says when it may have
 * (Retry-After), calls `told`, waits that long and asks again, the next URL if there are several.
 * Gives up when that would take it beyond `patience_ms`, or a minute for a 503. Errors: ERR_BUSY is
 * the last refusal then. */
int http_insist(struct http_client *self, const struct http_request *request, uint64_t patience_ms,
                http_wait_fn *told, struct http_answer *out, struct err *err) ERR_CHECKED;

void http_answer_fini(struct http_answer *self);

static inline void http_close_at(struct http_client **self)
{
    if (*self != NULL)
        http_close(*self);
}
#define owned_http   __attribute__((cleanup(http_close_at))) struct http_client
#define owned_answer __attribute__((cleanup(http_answer_fini))) struct http_answer

#endif
