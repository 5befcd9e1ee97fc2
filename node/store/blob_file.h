/* blob_file: opens the file of a blob and verifies it against its hash. The operation blocks,
 * changes nothing and needs no open store, so any thread or process may use it. */
#ifndef NODE_STORE_BLOB_FILE_H
#define NODE_STORE_BLOB_FILE_H

#include "proto/base/err.h"
#include "proto/base/hash.h"

enum blob_access {
    BLOB_USE,     /* counts as a use, which delays eviction */
    BLOB_INSPECT, /* leaves the access time alone, if the process owns the file */
    BLOB_BASE,    /* like BLOB_INSPECT, for the archive that a patch applies to */
};

/* Returns an owned descriptor at offset 0, or one of these errors, whose text names the file:
 *   ERR_NOT_FOUND    The file is missing.
 *   ERR_CORRUPT      The file has another hash, or the disk cannot read it.
 *   ERR_UNAVAILABLE  The process lacks descriptors, memory or rights. The file may be sound. */
int blob_file_open(const char *path, const struct hash *hash, enum blob_access access,
                   struct err *err) ERR_CHECKED;

#endif
