/* Any JSON can be shown as the report of a check, and no escape character reaches the terminal. */
#include "cli/controls.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_json *report = json_in_parse((const char *)data, size, NULL);
    owned_buf out = BUF_INIT;
    controls_put(report, size % 200, false, &out);
    assert(strchr(buf_str(&out), '\x1b') == NULL);
    (void)controls_exit_code(report);
    return 0;
}
