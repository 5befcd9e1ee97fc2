/* events: an incremental parser of server-sent events, with which the client follows a running
 * evaluation. Does no I/O.
 *
 * It supports the part of the format (https://html.spec.whatwg.org, "Server-sent events") that a
 * node sends: the fields event, id and data. Comments and other fields are skipped. */
#ifndef CLI_EVENTS_H
#define CLI_EVENTS_H

#include "proto/base/buf.h"

#include <stddef.h>

struct events {
    struct buf line; /* the incomplete current line */
    struct buf name, id, data;
    bool has_data;
    bool after_return;
};

/* Receives one event. `id` is the most recent event id in the stream, or "". The texts are valid
 * only during the call. Returns false to stop parsing. */
typedef bool events_fn(void *arg, const char *name, const char *id, const struct buf *data);

/* Takes the next bytes of a stream (`self` is zeroed before the first) and calls `fn` for each
 * event that ends in them. Returns false once `fn` has, or when a line or an event has more than
 * `max` bytes. */
bool events_feed(struct events *self, const char *bytes, size_t len, size_t max, events_fn *fn,
                 void *arg);

void events_fini(struct events *self);

#endif
