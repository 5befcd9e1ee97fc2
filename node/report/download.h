/* download: sends a blob (a stored file, such as a log) as the body of a response. If this node
 * lacks the blob, it is first fetched from another node. */
#ifndef NODE_REPORT_DOWNLOAD_H
#define NODE_REPORT_DOWNLOAD_H

#include "node/request/pending.h"

/* Describes one kind of download. Instances must be static. */
struct download_kind {
    const char *ext;         /* the blob's file extension in the store */
    const char *type;        /* Content-Type */
    const char *disposition; /* Content-Disposition; or NULL */
    const char *reason;      /* with `message`: the 404 response if no node has the blob */
    const char *message;
};

/* Responds with a blob of the evaluation `eval`, or with an error. `node` is the node that created
 * the blob, or 0 if that is unknown. */
void download_blob(const struct request *request, uint64_t eval, const struct hash *blob,
                   uint64_t node, const struct download_kind *kind);

#endif
