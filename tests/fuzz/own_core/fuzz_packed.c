/* Any bytes as a delta that another node sent: refused, or read and sent again it is the same. */
#include "node/doc/doc_json.h"
#include "node/own/packed.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_delta delta = {0}, back = {0};
    owned_buf sent = BUF_INIT, first = BUF_INIT, second = BUF_INIT;
    if (packed_decode(&(struct wire_bytes){.data = data, .len = size}, &delta, NULL))
        return 0;
    packed_encode(&delta, &sent);
    struct wire_bytes bytes = {.data = (const uint8_t *)buf_str(&sent), .len = sent.len};
    if (packed_decode(&bytes, &back, NULL))
        __builtin_trap();
    delta_encode(&delta, &first);
    delta_encode(&back, &second);
    if (strcmp(buf_str(&first), buf_str(&second)) != 0)
        __builtin_trap();
    return 0;
}
