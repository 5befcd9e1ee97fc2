/* No traceback or message can send an escape sequence to the terminal. */
#include "cli/failure_text.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_strndup((const char *)data, size);
    owned_mem char *first_line = mem_strndup(text, strcspn(text, "\n"));
    owned_buf out = BUF_INIT;
    (void)failure_text_put(text, text, 40, &out);
    (void)failure_text_put(first_line, text, 3, &out);
    assert(!strchr(buf_str(&out), '\x1b'));
    return 0;
}
