/* packed: encodes deltas (changes of a document) for messages between nodes, as JSON that is
 * compressed with zstd if it is large. Leadership and replication both use it.
 *
 * The final result of tens of thousands of modules exceeds the limit of a message, WIRE_DELTA_MAX.
 * Its records are similar, so compression reduces it to about a tenth. Links compress too, but
 * would do so again for each receiver. */
#ifndef NODE_OWN_PACKED_H
#define NODE_OWN_PACKED_H

#include "node/doc/doc.h"
#include "proto/wire/message.h"

#define PACKED_MIN_BYTES (64u << 10) /* Deltas up to this size are not compressed. */
/* The limit of the uncompressed size, as for a line of the store's log. */
#define PACKED_MAX_BYTES (256u << 20)

/* Appends the delta to `out`. It is compressed if it is large. */
void packed_encode(const struct delta *delta, struct buf *out);

/* Decodes a plain or compressed delta; the caller releases `out` with delta_fini(). Fails with
 * ERR_INVALID for bad compressed data, or with an error of delta_decode(). */
int packed_decode(const struct wire_bytes *bytes, struct delta *out, struct err *err) ERR_CHECKED;

#endif
