/* What clients say of a script. */
#include "node/apps/scripts/request.h"

#include "proto/base/buf.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    owned_buf args = BUF_INIT;
    owned_buf code = BUF_INIT;
    uint32_t ms;
    buf_append(&text, data, size);
    const char *from = buf_str(&text);
    if (request_read_args(from, size, &args, &err) == 0)
        assert(args.len <= REQUEST_ARGS_MAX && (args.len == 0 || !args.data[args.len - 1]));
    if (request_read_limit(from, size, &ms, &err) == 0)
        assert(ms >= 100 && ms <= REQUEST_MS_MAX);
    if (request_read_code(from, size, &code, &err) == 0)
        assert(strlen(buf_str(&code)) == code.len);
    return 0;
}
