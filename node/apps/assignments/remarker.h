/* remarker: does the work that assignments need without a request. It runs attempts again after a
 * change of the tests, a fault of the mesh or a provisional result, stops the runs of discarded
 * attempts, and purges the evaluations of deleted assignments.
 *
 * All of that follows from the documents, so any node can continue it. One living node does it for
 * each assignment; if two do, as in a partition, the ledger counts only one of their runs. */
#ifndef NODE_APPS_ASSIGNMENTS_REMARKER_H
#define NODE_APPS_ASSIGNMENTS_REMARKER_H

#include "node/request/backend.h"

/* These start and stop the timer. It uses the index of classes and the submission jobs, so open it
 * after them and close it before them. */
void remarker_open(struct backend *backend);
void remarker_close(struct backend *backend);

#endif
