/* class_reader: builds the document of an assignment's class (node/apps/assignments/class_doc.h)
 * for a request. The attempts are read in the pool, once for all requests that need the same
 * document. */
#ifndef NODE_APPS_ASSIGNMENTS_CLASS_READER_H
#define NODE_APPS_ASSIGNMENTS_CLASS_READER_H

#include "node/request/request.h"

/* Calls `then`, perhaps from within this call, or responds with a problem. The caller has checked
 * the access. store_find() cannot give that document again. */
void class_read(const struct request *request, uint64_t assignment, request_doc_fn *then);

#endif
