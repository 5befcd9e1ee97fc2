/* request: an HTTP request together with its authenticated sender and the action of its route.
 * Handlers begin with request_of(). The struct owns nothing, and may be copied. */
#ifndef NODE_REQUEST_REQUEST_H
#define NODE_REQUEST_REQUEST_H

#include "node/marks/visibility.h"
#include "node/request/access.h"
#include "node/request/backend.h"

#define WAIT_MAX_S 600

struct request {
    struct backend *backend;
    struct http_exchange *x; /* NULL after the client has left */
    struct viewer viewer;
    enum access_action action; /* the permission that the route requires */
    /* Set by a lookup (lookup.h): how long the document's leader has been silent, or 0 if the
     * document is up to date. */
    uint64_t stale_ms;
    enum audience students; /* set by a lookup: the view that students now get of the document */
};

/* Returns the audience whose view of a document the sender gets. Before a lookup, a student gets
 * the strictest view. */
enum audience request_audience(const struct request *self);

/* Responds to a request about a document, which is borrowed for the call (see store_find()). */
typedef void request_doc_fn(const struct request *request, const struct doc *doc);

/* Says which requests of a route must wait until a node that has just started has caught up with
 * its peers. */
enum route_gate {
    GATE_ALL,      /* all, because the response depends on documents */
    GATE_ACCOUNTS, /* accounts, and new work from browsers: revocations are documents */
    GATE_NONE,
};

/* A row of the route table. `http.data` of the server's copy points to it. */
struct route {
    struct http_route http;
    enum access_action action;
    enum route_gate gate;
    request_doc_fn *with_doc;    /* receives the document that a handler of lookup.h has found */
    http_handler_fn *when_fresh; /* is called by lookup_fresh() */
    bool is_dry_run;             /* the handler reports an edit or an upload, and stores nothing */
};

/* Identifies the sender, and returns the request. `x` must have matched a row of the route
 * table. */
struct request request_of(struct backend *backend, struct http_exchange *x);

/* Writes a hash that identifies the sender's account or token, or "" for an anonymous sender. */
void request_user(const struct backend *backend, const struct http_exchange *x, char out[HASH_HEX]);

/* Returns `is_dry_run` of the request's route. `self->x` must not be NULL. */
bool request_is_dry_run(const struct request *self);

/* Says whether the query has force=1, which carries out a request that looks like a slip. A slip
 * is otherwise refused with ERR_CONFLICT "slip". `self->x` must not be NULL. */
bool request_is_forced(const struct request *self);

/* Says whether this node serves a route at all: a worker serves only a few. */
bool request_is_served(const struct backend *backend, const struct route *route);

/* Sets the header May-Be-Stale if this node may lack data. */
void request_mark_stale(const struct backend *backend, struct http_exchange *x);

/* An http_gate_fn whose `arg` is the backend. It marks all responses of a stale node with a header.
 * Errors: those of backend_check_caught_up(). */
int request_gate(struct http_exchange *x, void *arg, struct err *err) ERR_CHECKED;

/* Checks that the sender may use the route, before the body is read. It is the server's
 * http_authorize_fn, and `arg` is the backend. Errors: ERR_UNAUTHORIZED, ERR_FORBIDDEN. */
int request_authorize(const struct http_exchange *x, void *arg, struct err *err) ERR_CHECKED;

/* Returns `text`, owned. It also names an unfinished upgrade, and for the operator the missing
 * nodes and the remedy. */
char *request_add_advice(const struct request *self, const char *text);

/* Reads ?wait=SECONDS; 0 if it is absent. Errors: ERR_INVALID. */
int request_wait_s(const struct request *self, int64_t *seconds, struct err *err) ERR_CHECKED;

/* Reads ?cursor=, two numbers with a dash between them. Without it, `pair` stays as it is. Errors:
 * ERR_INVALID. */
int request_cursor(const struct request *self, uint64_t pair[2], struct err *err) ERR_CHECKED;

/* Responds with a problem. `reason` names a row of problems.tbl. */
void request_refuse(const struct request *self, enum err_code code, const char *reason,
                    const char *text);

#endif
