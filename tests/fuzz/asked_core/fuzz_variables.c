/* The input as the JSON of a client and as the bytes of another node. Variables that are accepted
 * can be passed on, and the masked input contains none of their values. */
#include "node/prepare/variables.h"

#include "proto/base/mem.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect(bool ok)
{
    if (!ok)
        abort();
}

static void check(const struct variables *variables, const uint8_t *data, size_t size)
{
    struct variables copy;
    expect(variables_copy(&copy, variables->bytes, variables->len) == (variables->len > 0));
    variables_fini(&copy);
    owned_buf text = BUF_INIT;
    buf_append(&text, data, size);
    variables_mask(variables, &text);
    expect(text.len <= size);
    for (const char *at = variables_next(variables, NULL); at; at = variables_next(variables, at)) {
        const char *value = strchr(at, '=') + 1;
        if (strlen(value) >= VARIABLES_MASK_MIN && !strchr(value, '*')) /* as the mask has */
            expect(!memmem(buf_str(&text), text.len, value, strlen(value)));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    struct variables variables;
    if (size == 0)
        return 0;
    owned_mem char *json = mem_dup(data, size);
    if (variables_read(&variables, json, size, &err) == 0 ||
        variables_copy(&variables, (const char *)data, size))
        check(&variables, data, size);
    variables_fini(&variables);
    return 0;
}
