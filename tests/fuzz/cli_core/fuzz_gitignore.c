/* A path on the first line, and patterns of any bytes after it: the last pattern decides. */
#include "cli/gitignore.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = memchr(data, '\n', size);
    size_t len = end != NULL ? (size_t)(end - data) : 0;
    owned_mem char *path = mem_strndup((const char *)data, len);
    struct gitignore rules = {.folds_case = size % 2 == 0};
    gitignore_add(&rules, (const char *)data + len, size - len, 0);
    bool is_ignored = gitignore_matches(&rules, path, true);
    size_t count = rules.count;
    gitignore_add(&rules, "!*", 2, 0);
    assert(!gitignore_matches(&rules, path, false));
    gitignore_truncate(&rules, count);
    assert(gitignore_matches(&rules, path, true) == is_ignored);
    gitignore_truncate(&rules, 0);
    return 0;
}
