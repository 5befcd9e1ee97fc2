/* The input's lines are the project's folder, a path in the submission, and then a script. A file
 * keeps its name, and no path leads out of the project. */
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/layout/wanted.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    owned_mem char *text = mem_strndup(len > 0 ? (const char *)data : "", len);
    char *rest = text;
    const char *root = strsep(&rest, "\n"), *path = strsep(&rest, "\n");
    if (!rest || (*root && !path_is_below(root)) || !path_is_below(path))
        return 0;
    struct wanted wanted = {0};
    wanted_offer(&wanted, root);
    wanted_offer(&wanted, path);
    wanted_read(&wanted, len % 2 ? WANTED_AUTOGRADER : "tests/test_a.py", rest);
    const char *places[] = {wanted_beside(&wanted, root, path),
                            wanted_in_folder(&wanted, root, path)};
    for (size_t i = 0; i < countof(places); i++)
        assert(!places[i] || (wanted_has_any(&wanted) && path_is_below(places[i]) &&
                              path_base_name(places[i]) == path_base_name(path)));
    wanted_fini(&wanted);
    return 0;
}
