/* extent: how far the snapshot and the log had reached. Checksums cannot show that a file was
 * removed or cut between two lines; DIR/log.end does.
 *
 * The file is written after each sync of the log, and is not synced itself. So it may lag, but it
 * never names a byte that a crash could take back. */
#ifndef NODE_STORE_EXTENT_H
#define NODE_STORE_EXTENT_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stdint.h>

#define EXTENT_FILE  "log.end"
#define EXTENT_BYTES 128 /* more than its file has */

struct extent_file {
    uint64_t number; /* 0: none */
    uint64_t bytes;
};

struct extent {
    struct extent_file snapshot;
    struct extent_file segment; /* the newest one */
};

/* Appends a line (line.h) of a fixed length, which can be overwritten in place. */
void extent_encode(const struct extent *self, struct buf *out);

/* Returns all zeros, which promise nothing, if the text is damaged. */
struct extent extent_decode(const char *text, size_t len);

#endif
