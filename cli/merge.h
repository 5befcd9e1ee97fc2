/* merge: keeps the JSON of an evaluation up to date from a node's event stream, while the client
 * follows a run. Does no I/O. */
#ifndef CLI_MERGE_H
#define CLI_MERGE_H

#include "proto/base/json.h"

/* Applies one event to the document, which is NULL at first. Takes ownership of both JSON values,
 * and returns the new document, owned. A "state" event replaces the document, and a "change" event
 * is merged into it. Other events, and a change without a document, are ignored. */
json_t *merge_event(json_t *document_owned, const char *name, json_t *data_owned);

#endif
