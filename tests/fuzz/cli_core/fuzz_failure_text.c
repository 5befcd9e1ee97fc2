/* No traceback, message or output can send an escape sequence to the terminal. */
#include "cli/failure_text.h"

#include "cli/captured.h"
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
    owned_json *test = json_object();
    json_object_set_new(test, "log", json_string_nocheck(text));
    json_object_set_new(test, "stderr", json_string_nocheck(first_line));
    (void)captured_put(test, size % 40, &out);
    assert(!strchr(buf_str(&out), '\x1b'));
    return 0;
}
