/* blob_line: encodes a small blob as a record of the store's write-ahead log. The blob also gets
 * its usual file, but the log's sync makes it durable, so hundreds of blobs cost one sync. After a
 * crash, replaying the record restores the file.
 *
 *     {"blob": hash, "ext": file extension, "data": base64} */
#ifndef NODE_STORE_BLOB_LINE_H
#define NODE_STORE_BLOB_LINE_H

#include "node/doc/doc.h"

#define BLOB_LINE_EXT 16

struct blob_line {
    struct hash hash;
    char ext[BLOB_LINE_EXT];
    struct buf bytes; /* owned */
};

void blob_line_fini(struct blob_line *self);

/* Appends the record as a line of the log, with its checksum. */
void blob_line_encode(const struct hash *hash, const char *ext, const void *bytes, size_t len,
                      struct buf *out);

/* Says whether a record's JSON holds a blob, rather than a change to a document. */
bool blob_line_matches(const char *json, size_t len);

/* Decodes a record into `out`, which must be empty or zeroed. Call blob_line_fini() afterwards,
 * also after an error. The bytes are not compared with the hash. Errors: ERR_INVALID a field is
 * missing or malformed. */
int blob_line_decode(const char *json, size_t len, struct blob_line *out,
                     struct err *err) ERR_CHECKED;

#endif
