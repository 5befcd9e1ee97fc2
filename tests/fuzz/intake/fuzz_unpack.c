/* Any bytes as an archive of any kind: what comes out is sorted, well named, and within what was
 * unpacked. */
#include "proto/base/mem.h"
#include "runner/intake/archive/foreign.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/layout/unpack.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>

#define FILE_BYTES  (UINT64_C(1) << 16)
#define TOTAL_BYTES (UINT64_C(1) << 20)

struct bytes {
    const uint8_t *data;
    size_t len;
};

static int read_at(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    const struct bytes *self = arg;
    (void)err;
    assert(offset <= self->len && len <= self->len - offset);
    if (len > 0)
        memcpy(out, self->data + offset, len);
    return 0;
}

static void check(const struct archive *archive, const struct spool *spool)
{
    for (size_t i = 0; i < archive->count; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        char again[ARCHIVE_PATH_MAX + 1];
        bool folder;
        assert(name_decode((const uint8_t *)entry->path, entry->path_len, 32, again, &folder,
                           NULL) == 0);
        assert(!folder && strcmp(again, entry->path) == 0);
        assert(i == 0 || archive_path_compare(archive->entries[i - 1].path, entry->path) < 0);
        if (entry->fault || entry->size_bytes > FILE_BYTES ||
            (entry->kind != ARCHIVE_FILE && entry->kind != ARCHIVE_LINK))
            continue;
        assert(entry->is_unpacked && entry->header_offset <= spool->source.size);
        assert(entry->size_bytes <= spool->source.size - entry->header_offset);
    }
}

/* libarchive allocates whatever a 7z header asks for. In the node, lockin.c makes that fail. */
const char *__asan_default_options(void);

const char *__asan_default_options(void)
{
    return "allocator_may_return_null=1:max_allocation_size_mb=512";
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static int dir = -1;
    static struct spool spool;
    struct err err = ERR_INIT;
    if (dir < 0) {
        foreign_prepare();
        dir = open("/tmp", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        assert(spool_open(&spool, dir, &err) == 0);
    }
    struct bytes bytes = {data, size};
    struct archive_source source = {read_at, &bytes, size};
    struct archive_limits limits = ARCHIVE_LIMITS_DEFAULT;
    limits.file_bytes = FILE_BYTES;
    struct unpack_spec spec = {.limits = &limits,
                               .spool = &spool,
                               .bytes_max = TOTAL_BYTES,
                               .bytes_named = TOTAL_BYTES,
                               .count_max = 1000};
    struct archive archive;
    if (unpack(&archive, &source, &spec, &err))
        assert(err.code == ERR_UNPROCESSABLE && err.reason && archive.count == 0);
    else
        check(&archive, &spool);
    assert(spool.source.size <= TOTAL_BYTES + FILE_BYTES + size);
    archive_fini(&archive);
    assert(spool_cut(&spool, 0, &err) == 0);
    return 0;
}
