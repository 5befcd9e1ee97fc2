/* Any names, a line each, as an upload; what is behind an empty line lies in each archive that is
 * opened. No file is lost, and what comes out is a tree. */
#include "proto/base/mem.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/layout/nested.h"

#include <assert.h>
#include <string.h>

static const struct archive_limits limits = ARCHIVE_LIMITS_DEFAULT;

/* Takes lines up to an empty one. */
static void fill(struct archive *archive, const uint8_t **data, size_t *size)
{
    const struct name_reading how = {
        .depth_max = limits.depth, .names_max = limits.name_bytes, .page = CODEPAGE_850};
    struct err err = ERR_INIT;
    *archive = (struct archive){0};
    while (*size > 0) {
        const uint8_t *end = memchr(*data, '\n', *size);
        size_t len = end ? (size_t)(end - *data) : *size;
        archive_reserve(archive, 1);
        if (len > 0)
            assert(archive_add(archive, (struct archive_entry){.size_bytes = 1}, *data, len, &how,
                               &err) == 0);
        *data += len + (end != NULL);
        *size -= len + (end != NULL);
        if (len == 0)
            break;
    }
    archive_sort_unique(archive);
}

/* Counts sound files; a fault may stand for several. */
static size_t count_files(const struct archive *archive, bool *has_fault)
{
    size_t count = 0;
    for (size_t i = 0; i < archive->count; i++) {
        assert(i == 0 ||
               archive_path_compare(archive->entries[i - 1].path, archive->entries[i].path) < 0);
        count += archive->entries[i].kind != ARCHIVE_FOLDER;
        *has_fault |= archive->entries[i].fault != NULL;
    }
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct archive archive;
    struct archive inner;
    struct nested_list list;
    struct err err = ERR_INIT;
    fill(&archive, &data, &size);
    fill(&inner, &data, &size);
    const struct layout_spec spec = {.limits = limits};
    nested_find(&list, &archive, &spec);
    bool has_fault = false;
    size_t count = archive.count;
    size_t want = count_files(&archive, &has_fault) + list.count * count_files(&inner, &has_fault) -
                  list.count;
    for (size_t i = 0; i < list.count; i++)
        assert(nested_place(&archive, count, &list.items[i], &inner, &limits, &err) == 0);
    archive_sort_unique(&archive);
    size_t got = count_files(&archive, &has_fault);
    assert(got == want || has_fault);
    nested_fini(&list);
    archive_fini(&archive);
    archive_fini(&inner);
    return 0;
}
