/* evidence: lists the blobs that hold the details of a result: the outcomes of its tests, their
 * output and returned files, or the log of a failed preparation. A node that receives a result
 * fetches these blobs before it stores the result. */
#ifndef NODE_MESH_EVIDENCE_H
#define NODE_MESH_EVIDENCE_H

#include "node/doc/doc.h"

struct evidence {
    struct hash blobs[3];
    const char *exts[3]; /* The file extension of each blob (STORE_EXT_*). */
    size_t count;
};

/* Returns the blobs of the single module result or plan in `delta`. */
struct evidence evidence_list(const struct delta *delta);

#endif
