/* collector: the garbage collector for blobs and unpacked projects. The daily sweep (sweep.h)
 * offers it every such file, and it removes those that no document refers to. It also removes the
 * files of deleted evaluations, on its own and without the sweep's rate limit. */
#ifndef NODE_SPACE_COLLECTOR_H
#define NODE_SPACE_COLLECTOR_H

#include "node/pool.h"
#include "node/space/census.h"
#include "node/space/sweep.h"

struct collector;

/* Starts the collector. It borrows all arguments, and adds missing documents to `census`, the table
 * of references. Returns owned. */
struct collector *collector_new(const struct sweep_config *config, struct pool *pool,
                                struct census *census);

/* Call it after the event loop has ended. Blocks until the pending deletions have been tried. */
void collector_free(struct collector *self_owned);

/* Queues a file, which is removed later if it is garbage then. If the queue is full, the file is
 * left to the sweep's next pass. */
void collector_offer(struct collector *self, const struct census_file *file);

/* Processes the queue without waiting for a full batch. This also detects results whose file is
 * missing. */
void collector_flush(struct collector *self);

#endif
