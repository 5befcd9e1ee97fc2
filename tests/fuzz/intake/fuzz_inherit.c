/* The input is new settings, a zero byte, and the previous settings. The new lines stay as they
 * are, and a second replacement inherits nothing more. */
#include "runner/intake/given/inherit.h"

#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_buf input = BUF_INIT, once = BUF_INIT, twice = BUF_INIT;
    buf_append(&input, data, size);
    buf_putc(&input, '\0');
    const char *own = buf_str(&input), *previous = own + strlen(own) + 1;
    (void)inherit_text(own, previous, &once);
    if (strncmp(buf_str(&once), own, strlen(own)) != 0 ||
        inherit_text(buf_str(&once), previous, &twice) != 0)
        abort();
    return 0;
}
