/* The failed imports in the texts of a module's tests. */
#include "node/score/lacking.h"

#include "proto/base/mem.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_buf text = BUF_INIT;
    struct opt_list names = {0};
    struct doc_function function = {.name = "f"};
    buf_append(&text, data, size);
    owned_mem char *name = lacking_find(buf_str(&text));
    assert(!name || *name != '\0');
    lacking_mark(&text, "t.py", &function, 1, &names);
    assert(names.count == (function.lacks != NULL));
    opt_list_fini(&names);
    return 0;
}
