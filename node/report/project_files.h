/* project_files: opens the stored files of a project for a request. They are one archive (a
 * bundle), or a patch together with the base bundle to which it applies. A handler embeds the
 * struct as the first field of its state. */
#ifndef NODE_REPORT_PROJECT_FILES_H
#define NODE_REPORT_PROJECT_FILES_H

#include "node/request/pending.h"

struct project_files {
    struct pending pending; /* `blob_fd` is the bundle; negative for a project without files */
    int base_fd;            /* negative if the bundle is no patch */

    /* private */
    uint64_t eval;
    struct pending_blob bundle, base;
    pending_fn *then;
};

/* Fetches and opens the blobs, and calls `then`. If one is missing, it responds with the problem
 * and ends the request instead. */
void project_files_open(struct project_files *self, uint64_t eval,
                        const struct doc_project *project, pending_fn *then);

/* Closes the base. Call it from, or use it as, the `fini` of the request's pending_kind. */
void project_files_fini(struct pending *pending);

#endif
