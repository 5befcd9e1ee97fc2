/* blob_line: a small blob as a record of the log. It has its file as any other, but the log's sync
 * makes it last, so that hundreds of them cost one.
 *
 *     {"blob": hash, "ext": ending, "data": base64}
 */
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

/* Appends the record, framed as line_encode() does it. */
void blob_line_encode(const struct hash *hash, const char *ext, const void *bytes, size_t len,
                      struct buf *out);

/* Says whether a record's JSON is one of these, and no delta. */
bool blob_line_matches(const char *json, size_t len);

/* Reads one; `out` is empty or zero before, and the caller's to blob_line_fini() afterwards in any
 * case. Errors: ERR_INVALID: a member is missing or malformed, or the bytes are not what the hash
 * names. */
int blob_line_decode(const char *json, size_t len, struct blob_line *out,
                     struct err *err) ERR_CHECKED;

#endif
