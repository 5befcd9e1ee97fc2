/* evidence: the blobs that a result names: what its tests said, what was printed, the files that
 * they returned, what a set-up said. */
#ifndef NODE_MESH_EVIDENCE_H
#define NODE_MESH_EVIDENCE_H

#include "node/doc/doc.h"

struct evidence {
    struct hash blobs[3];
    const char *exts[3]; /* node/store/ext.h */
    size_t count;
};

/* Those of the only record, or plan, of a delta. */
struct evidence evidence_of(const struct delta *delta);

#endif
