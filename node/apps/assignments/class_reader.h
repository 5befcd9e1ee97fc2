/* class_reader: gives a request the document that shows a whole class as one evaluation. The core
 * calls it when the id of an evaluation turns out to be an assignment's. */
#ifndef NODE_APPS_ASSIGNMENTS_CLASS_READER_H
#define NODE_APPS_ASSIGNMENTS_CLASS_READER_H

#include "node/request/request.h"

/* Calls `then` with the document, perhaps before returning, or responds with an error. The caller
 * has checked the access. The document is not in the store, so store_find() cannot return it. */
void class_read(const struct request *request, uint64_t assignment, request_doc_fn *then);

#endif
