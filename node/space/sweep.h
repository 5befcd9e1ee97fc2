/* sweep: verifies all files of the data folder once a day, and removes the blobs and trees
 * (unpacked projects) that no document refers to.
 *
 *   sweep.c      reads one file at a time, at a limited rate, and reports damage for repair
 *   collector.c  removes garbage among these files, and among those of deleted evaluations
 *   repack.h     removes unused files from archives that only patches still need
 *   census.h     decides which files are garbage
 *
 * Files are read in a thread of the sweep's own, so the store's log does not wait for them. During
 * a pass, DIR/SWEEP has the name of the file to resume after. Otherwise it is empty, and its
 * modification time is the end of the last pass. */
#ifndef NODE_SPACE_SWEEP_H
#define NODE_SPACE_SWEEP_H

#include "node/host/host.h"
#include "node/prepare/prepare.h"
#include "node/store/store.h"

/* All borrowed. */
struct sweep_config {
    struct event_base *base;
    struct store *store;
    struct host *host;
    struct prepare_host *prepare;
    struct env_store *envs;
    const char *data;
    bool keeps_trees; /* a worker forgets each finished evaluation, but may meet its trees again */
};

struct sweep;

/* Starts the thread and schedules the first pass. Returns owned. Errors: ERR_UNAVAILABLE. */
struct sweep *sweep_new(const struct sweep_config *config, struct err *err);

/* Call it after the loop has ended. Blocks until the pending deletions have been tried. NULL is
 * fine. */
void sweep_free(struct sweep *self_owned);

#endif
