/* The output of installers, which includes that of build scripts. */
#include "proto/base/mem.h"
#include "runner/env/blame.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_buf output = BUF_INIT;
    owned_buf message = BUF_INIT;
    buf_append(&output, data, size);
    struct diagnosis blame = blame_read(buf_str(&output), &message);
    assert(message.len <= 1024);
    assert(blame.is_cluster || !blame_has_index_error(buf_str(&output)));
    owned_mem char *pin = blame_find_absent_pin(buf_str(&output), "a==1\n");
    assert(!pin || strcmp(pin, "a==1") == 0);
    owned_mem char *package = blame_find_building(buf_str(&output));
    assert(!package || !strpbrk(package, " \n"));
    return 0;
}
