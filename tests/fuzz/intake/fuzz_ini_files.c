/* A project's testmesh.ini from any bytes: Python gets valid JSON in the promised form. */
#include "runner/intake/given/ini_files.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_buf text = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &text);
    ini_files_put(&json, "testmesh.ini", false, data, size);
    owned_json *file = json_in_parse(buf_str(&text), text.len, NULL);
    const json_t *rows = json_object_get(file, "rows");
    assert(json_is_array(rows));
    assert(json_array_size(json_object_get(file, "notes")) <= INI_FILES_NOTES_MAX);
    int last = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *section = NULL, *key = NULL, *value = NULL, *quoted = NULL;
        json_t *mistake = NULL;
        int line = 0, is_for_project = 0;
        int rc = json_unpack(json_array_get(rows, i), "[sssisob!]", &section, &key, &value, &line,
                             &quoted, &mistake, &is_for_project);
        assert(rc == 0 && *section != '\0' && *key != '\0' && line > last);
        last = line;
    }
    return 0;
}
