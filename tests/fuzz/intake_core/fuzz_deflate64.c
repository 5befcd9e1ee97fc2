/* Any bytes as a Deflate64 stream: the result does not depend on the sizes of the reads. */
#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "runner/intake/archive/deflate64.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

#define OUTPUT_MAX ((size_t)200 << 10)

struct input {
    const uint8_t *data;
    size_t left;
    size_t piece;
};

static ssize_t read_piece(void *arg, void *out, size_t size)
{
    struct input *self = arg;
    size_t len = self->left < self->piece ? self->left : self->piece;
    assert(len <= size);
    if (len > 0)
        memcpy(out, self->data, len);
    self->data += len;
    self->left -= len;
    return (ssize_t)len;
}

/* Returns the result of the last read. */
static ssize_t decode(struct input input, struct buf *out)
{
    owned_mem struct deflate64 *stream = deflate64_new(read_piece, &input);
    ssize_t got = 1;
    while (got > 0 && out->len < OUTPUT_MAX) {
        got = deflate64_read(stream, buf_reserve(out, input.piece), input.piece);
        buf_added(out, got > 0 ? (size_t)got : 0);
    }
    assert(got > 0 || deflate64_read(stream, &(char){0}, 1) == got);
    return got;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    owned_buf large = BUF_INIT;
    owned_buf small = BUF_INIT;
    ssize_t large_end = decode((struct input){data, len, 4096}, &large);
    ssize_t small_end = decode((struct input){data, len, 32}, &small);
    assert(large.len <= small.len && memcmp(large.data, small.data, large.len) == 0);
    assert(large_end > 0 || small_end > 0 || large_end == small_end);
    assert(large_end != 0 || large.len == small.len);
    return 0;
}
