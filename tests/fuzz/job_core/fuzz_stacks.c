/* Any output in place of faulthandler's dump gives whole lines of a bounded size. */
#include "runner/job/stacks.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *dump = mem_strndup((const char *)data, size);
    owned_buf out = BUF_INIT;
    stacks_put(dump, &(struct stacks_paths){"/jobs", "shop", "test_a.py", "/opt/harness"}, &out);
    assert(out.len <= STACKS_BYTES_MAX + 64 && (out.len == 0 || out.data[out.len - 1] == '\n'));
    return 0;
}
