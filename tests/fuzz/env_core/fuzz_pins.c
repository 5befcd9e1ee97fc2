/* The input is two lists of versions with "|" between them. Any texts can be compared, because a
 * peer may have stored them. For proper pins, the result is that of comparing each pair of lines.
 */
#include "proto/base/mem.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *next_line(const char *line) { return strchr(line, '\n') + 1; }

/* Whether `pins` has the package of `line`, but not in its version. */
static bool contradicts(const char *pins, const char *line)
{
    size_t name_len = strcspn(line, "=") + 1, len = (size_t)(next_line(line) - line);
    bool has_package = false;
    for (; *pins != '\0'; pins = next_line(pins)) {
        if (strncmp(pins, line, len) == 0)
            return false;
        has_package |= strncmp(pins, line, name_len) == 0;
    }
    return has_package;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_strndup((const char *)data, size);
    char *second = text;
    const char *first = strsep(&second, "|");
    if (!second)
        return 0;
    (void)requirements_pins_agree(first, second);
    owned_buf a = BUF_INIT, b = BUF_INIT;
    requirements_put_pins(first, &a);
    requirements_put_pins(second, &b);
    bool agree = true;
    for (const char *line = buf_str(&a); *line != '\0'; line = next_line(line))
        agree &= !contradicts(buf_str(&b), line);
    assert(requirements_pins_agree(buf_str(&a), buf_str(&b)) == agree);
    return 0;
}
