/* scratch: the temporary data folder of a worker.
 *
 * Each process gets a new folder, and with it a new identity. So a worker never finds the documents
 * of a full node, and several workers can be given the same --data. */
#ifndef NODE_SCRATCH_H
#define NODE_SCRATCH_H

#include "node/store/disk_ops.h"

struct scratch {
    char *path;          /* owned; NULL: not open */
    int lock;            /* a locked file that marks the folder as in use */
    int folder_lock;     /* the folder itself, locked against cleaners of temporary files */
    struct disk_ops ops; /* for the store: without syncs, because nothing here outlives a crash */
};

/* Deletes the folders that killed workers of this user left in `parent`, and creates a new one
 * there. Blocks. Errors: ERR_IO. */
int scratch_open(struct scratch *self, const char *parent, struct err *err) ERR_CHECKED;

/* Deletes the folder. A zeroed `self` is fine. */
void scratch_close(struct scratch *self);

#endif
