/* extent: the format of DIR/log.end, which records how far the store's snapshot and write-ahead log
 * had reached. It reveals that a file was removed or cut between two lines, which the checksums of
 * the lines cannot show.
 *
 * The file is written after each sync of the log, and is not synced itself. So it may lag, but it
 * never counts a byte that a crash could lose. */
#ifndef NODE_STORE_EXTENT_H
#define NODE_STORE_EXTENT_H

#include "proto/base/buf.h"

#include <stdint.h>

#define EXTENT_FILE  "log.end"
#define EXTENT_BYTES 128 /* an upper bound on the size of the file */

struct extent_file {
    uint64_t number; /* the sequence number in the file's name; 0: there is no file */
    uint64_t bytes;
};

struct extent {
    struct extent_file snapshot;
    struct extent_file segment; /* the newest file of the log */
};

/* Appends a checksummed line of a fixed length, which can be overwritten in place. */
void extent_encode(const struct extent *self, struct buf *out);

/* Decodes that line. If it is damaged, returns all zeros, which any log satisfies. */
struct extent extent_decode(const char *text, size_t len);

#endif
