/* packed: deltas as they are sent between nodes. A message has at most WIRE_DELTA_MAX bytes of one,
 * and the final result of some ten thousand modules has more: the records in it are much alike, so
 * that a tenth is left when they are packed. Pure. */
#ifndef NODE_OWN_PACKED_H
#define NODE_OWN_PACKED_H

#include "node/doc/doc.h"
#include "proto/wire/message.h"

#define PACKED_VERSION   3            /* the first version of the protocol that reads packed ones */
#define PACKED_MIN_BYTES (4u << 20)   /* bytes; smaller ones are sent as they are */
#define PACKED_MAX_BYTES (256u << 20) /* bytes of one that was packed: as of a line in the log */

/* Appends the delta as text, or packed if it is large and `version` reads that. */
void packed_encode(const struct delta *delta, unsigned version, struct buf *out);

/* Reads what was sent, packed or not. `out` as in delta_decode(). Errors: as there, ERR_INVALID. */
int packed_decode(const struct wire_bytes *bytes, struct delta *out, struct err *err) ERR_CHECKED;

#endif
