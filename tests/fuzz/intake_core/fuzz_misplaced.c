/* The first line as the path of a file, and the rest as Python: a file that the project has at the
 * top is never misplaced, whatever the sources say. */
#include "proto/base/mem.h"
#include "runner/intake/given/misplaced.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    owned_mem char *text = mem_strndup(len > 0 ? (const char *)data : "", len);
    owned_mem char *path = mem_strndup(text, strcspn(text, "\n"));
    struct misplaced_files project = {0}, tests = {0};
    struct json_out json;
    owned_buf answer = BUF_INIT;
    misplaced_add(&tests, "tests/test_a.py", text + strlen(path));
    misplaced_add(path[0] == 't' ? &tests : &project, path, "");
    json_out_init(&json, &answer);
    json_out_open_object(&json);
    misplaced_write(&json, &project, &tests);
    assert(strchr(path, '/') || answer.len == 1);
    misplaced_fini(&project);
    misplaced_fini(&tests);
    return 0;
}
