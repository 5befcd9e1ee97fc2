/* early: the HTTP server of a node that is still loading its store, which can take long if
 * the index is lost. /healthz succeeds, so that a supervisor does not restart the node. A request
 * that a reverse proxy can send to another node gets 503, and the others wait for the real routes.
 *
 * It also serves a node that cannot start on a full disk. Then every request gets 503.
 */
#ifndef NODE_EARLY_H
#define NODE_EARLY_H

#include <stddef.h>

struct early;
struct event_base;
struct http_server;

/* The caller zeroes `server`, and sets the other fields. The pointers are borrowed. */
struct early {
    struct event_base *base;
    const char *const *listen; /* the node's addresses; only fixed ports are used */
    size_t listen_count;
    bool is_disk_full;
    struct http_server *server; /* NULL until the first early_answer(); the caller's then */
};

/* Serves the requests that have arrived since the last call, without blocking. The first call
 * starts listening. */
void early_answer(struct early *self);

#endif
