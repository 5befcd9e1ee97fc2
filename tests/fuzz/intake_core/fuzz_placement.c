/* Any rules, and after a NUL any paths with a NUL between them: an item never leaves the project,
 * and keeps at least its depth, so that a link that stayed inside still does. */
#include "proto/base/mem.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/given/placement.h"

#include <assert.h>
#include <string.h>

static bool read_item(const char *text, struct tar_item *item)
{
    bool is_folder = false;
    int rc = name_decode((const uint8_t *)text, strlen(text), 32, item->path, &is_folder, NULL);
    item->kind = is_folder ? ARCHIVE_FOLDER : ARCHIVE_FILE;
    return rc == 0 && item->path[0];
}

static size_t depth_of(const char *path)
{
    size_t depth = 0;
    for (; *path; path++)
        depth += *path == '/';
    return depth;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_new(size + 1);
    static struct tar_item item;
    struct opt_list notes = {0};
    if (size > 0)
        memcpy(text, data, size);
    struct placement *placement = placement_new(text);
    if (!placement)
        return 0;
    for (size_t at = strlen(text) + 1; at < size; at += strlen(text + at) + 1)
        if (read_item(text + at, &item))
            placement_scan_item(placement, &item);
    placement_decide(placement, &notes);
    for (size_t at = strlen(text) + 1; at < size; at += strlen(text + at) + 1) {
        if (!read_item(text + at, &item))
            continue;
        owned_mem char *path = placement_path(placement, item.path);
        owned_mem char *parts = mem_printf("/%s/", path);
        assert(!strstr(parts, "//") && !strstr(parts, "/../"));
        assert(depth_of(path) >= depth_of(item.path));
        (void)placement_is_starter(placement, item.path);
    }
    opt_list_fini(&notes);
    placement_free(placement);
    return 0;
}
