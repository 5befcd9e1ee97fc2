/* cache: the caches and event streams that the handlers in node/report/ share between requests.
 * report.c creates this state as `backend->reports`. */
#ifndef NODE_REPORT_CACHE_H
#define NODE_REPORT_CACHE_H

#include "proto/base/buf.h"

#include <pthread.h>
#include <sys/queue.h>

struct reports {
    LIST_HEAD(, watched) watched; /* events.c: evaluations that have streams */

    /* evaluation.c: the ETag text and the JSON of the finished evaluation that was shown last. Only
     * the thread of QUEUE_DOCUMENTS uses them, so they need no lock. */
    char *final_tag;
    struct buf final_text;

    /* matrix_reader.c: the parsed outcomes of modules' tests, guarded by the mutex. */
    struct cells_cache *cells;
    pthread_mutex_t cells_mutex;
};

#endif
