/* source: random access to bytes, through which the readers of archives read an upload or a
 * temporary file with unpacked content. */
#ifndef INTAKE_SOURCE_H
#define INTAKE_SOURCE_H

#include "proto/base/err.h"

#include <stddef.h>
#include <stdint.h>

/* `read_at` reads exactly `len` bytes or fails with ERR_IO. Callers never read beyond `size`
 * bytes. */
struct archive_source {
    int (*read_at)(void *arg, uint64_t offset, void *out, size_t len, struct err *err);
    void *arg;
    uint64_t size;
};

#endif
