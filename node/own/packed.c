#include "node/own/packed.h"

#include "node/doc/doc_json.h"
#include "proto/base/mem.h"

#include <string.h>
#include <zstd.h>

#define COMPRESSION_LEVEL 1

/* The first bytes of a zstd frame. No JSON text begins with them. */
static const uint8_t zstd_magic[] = {0x28, 0xb5, 0x2f, 0xfd};

void packed_encode(const struct delta *delta, struct buf *out)
{
    owned_buf text = BUF_INIT;
    delta_encode(delta, &text);
    if (text.len > PACKED_MIN_BYTES && text.len <= PACKED_MAX_BYTES) {
        size_t capacity = ZSTD_compressBound(text.len);
        size_t size = ZSTD_compress(buf_reserve(out, capacity), capacity, text.data, text.len,
                                    COMPRESSION_LEVEL);
        if (!ZSTD_isError(size)) {
            buf_added(out, size);
            return;
        }
    }
    buf_append(out, text.data, text.len);
}

int packed_decode(const struct wire_bytes *bytes, struct delta *out, struct err *err)
{
    if (bytes->len < sizeof zstd_magic || memcmp(bytes->data, zstd_magic, sizeof zstd_magic) != 0)
        return delta_decode((const char *)bytes->data, bytes->len, out, err);
    unsigned long long size = ZSTD_getFrameContentSize(bytes->data, bytes->len);
    if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR ||
        size > PACKED_MAX_BYTES)
        return err_set(err, ERR_INVALID, "delta: a packed one of a wrong size");
    owned_buf text = BUF_INIT;
    size_t text_len = ZSTD_decompress(buf_reserve(&text, (size_t)size + 1), (size_t)size,
                                      bytes->data, bytes->len);
    if (ZSTD_isError(text_len))
        return err_set(err, ERR_INVALID, "delta: %s", ZSTD_getErrorName(text_len));
    buf_added(&text, text_len);
    return delta_decode(buf_str(&text), text.len, out, err);
}
