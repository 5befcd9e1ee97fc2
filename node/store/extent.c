#include "node/store/extent.h"

#include "node/store/line.h"
#include "proto/base/json.h"

#include <inttypes.h>

void extent_encode(const struct extent *self, struct buf *out)
{
    owned_buf json = BUF_INIT;
    buf_printf(&json, "[%20" PRIu64 ",%20" PRIu64 ",%20" PRIu64 ",%20" PRIu64 "]",
               self->snapshot.number, self->snapshot.bytes, self->segment.number,
               self->segment.bytes);
    line_encode(json.data, json.len, out);
}

static uint64_t read_number(const json_t *array, size_t index)
{
    json_int_t value = json_integer_value(json_array_get(array, index));
    return value > 0 ? (uint64_t)value : 0;
}

struct extent extent_decode(const char *text, size_t len)
{
    struct line_scan scan;
    line_scan_init(&scan, text, len);
    owned_json *array = line_scan_next(&scan, &text, &len) ? json_in_parse(text, len, NULL) : NULL;
    return (struct extent){.snapshot = {read_number(array, 0), read_number(array, 1)},
                           .segment = {read_number(array, 2), read_number(array, 3)}};
}
