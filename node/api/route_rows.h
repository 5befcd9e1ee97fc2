/* route_rows: the notation of the route tables, for routes.c and the app.c of each application.
 * The macros have short names, so no other file should include this header. */
#ifndef NODE_API_ROUTE_ROWS_H
#define NODE_API_ROUTE_ROWS_H

#include "node/request/lookup.h"

/* A `struct route`: the method, the path pattern, the action that the sender must be allowed, and
 * then any of the macros below. tests/lib/routes.py reads the rows from the source. */
// clang-format off
#define ROUTE(verb, path, access, ...) \
    {.action = (access), .http.method = (verb), .http.pattern = (path), __VA_ARGS__}

/* The handler. EVALUATION first gets the document that ":id" names, and checks the access to it.
 * FRESH first gets the changes that other nodes have shown, as lists and totals need. */
#define CALL(fn)       .http.handler = (fn)
#define FRESH(fn)      CALL(lookup_fresh), .when_fresh = (fn)
#define EVALUATION(fn) CALL(lookup_evaluation), .with_doc = (fn)

/* The body, of at most `max` bytes: buffered, or streamed as a form. By default it is dropped. */
#define BODY(max)         .http.body = HTTP_BODY_BUFFER, .http.body_max = (max)
#define FORM(fields, max) .http.body = HTTP_BODY_FORM, .http.form = &(fields), .http.body_max = (max)
#define FILES(fn, fields) CALL(fn), FORM(fields, 0) /* the limit is --upload-max */
#define SMALL             (16 << 10)                /* a `max` for a few fields */

/* A preview has its own path, so that a mistyped query cannot apply the edit. */
#define DRY_RUN .is_dry_run = true

/* By default, a request waits until a node that has just started has caught up with its peers. */
#define EARLY  .gate = GATE_ACCOUNTS /* only requests from accounts wait */
#define ALWAYS .gate = GATE_NONE     /* no request waits */
// clang-format on

#endif
