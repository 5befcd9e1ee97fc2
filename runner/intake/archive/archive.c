#include "runner/intake/archive/archive.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/intake/archive/archive_end.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/archive/zip_header.h"

#include <assert.h>
#include <string.h>

#define SIGN_CENTRAL 0x02014b50u
#define SIGN_LOCAL   0x04034b50u
#define WINDOW_BYTES (256u << 10)

#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)

/* The bytes of the archive that one entry takes, its local header included. */
struct extent {
    uint64_t begin;
    uint64_t end;
};

struct walk {
    struct archive *archive;
    const struct archive_source *source;
    const struct archive_limits *limits;
    struct archive_end end;
    struct extent *extents;
    size_t extent_count;
    uint64_t at; /* of the next central header */
    enum codepage page;
    bool keeps_accents;
    uint8_t *window;
    uint64_t window_at;
    size_t window_len;
    uint8_t local[ZIP_LOCAL_BYTES + UINT16_MAX]; /* a local header and its name */
};

/* Points `out` at `len` bytes of the directory, valid until the next call. */
static int window(struct walk *self, uint64_t at, size_t len, const uint8_t **out, struct err *err)
{
    uint64_t end = self->end.directory_offset + self->end.directory_bytes;
    assert(len <= WINDOW_BYTES && at <= end);
    if (end - at < len)
        return REFUSED("archive-count-lie",
                       "the directory of the archive ends in the middle of an entry");
    if (at < self->window_at || at + len > self->window_at + self->window_len) {
        self->window_at = at;
        self->window_len = end - at < WINDOW_BYTES ? (size_t)(end - at) : WINDOW_BYTES;
        int rc = self->source->read_at(self->source->arg, at, self->window, self->window_len, err);
        if (rc) {
            self->window_len = 0;
            return rc;
        }
    }
    *out = self->window + (at - self->window_at);
    return 0;
}

static int read_central(struct walk *self, struct zip_central *out, struct err *err)
{
    const uint8_t *head = NULL;
    int rc = window(self, self->at, ZIP_CENTRAL_BYTES, &head, err);
    if (rc)
        return rc;
    if (zip_u32(head) != SIGN_CENTRAL)
        return REFUSED("archive-count-lie",
                       "the directory of the archive has fewer entries than it states");
    size_t whole = zip_central_bytes(head);
    if ((rc = window(self, self->at, whole, &head, err)))
        return rc;
    *out = zip_central_read(head);
    self->at += whole;
    return 0;
}

/* Reads the local header, holds it against the central one, and keeps what the entry takes of the
 * archive. */
static int check_local(struct walk *self, const struct zip_central *central,
                       const struct archive_fault **fault, struct err *err)
{
    uint64_t limit = self->end.directory_offset;
    size_t need = ZIP_LOCAL_BYTES + central->old_name_len;
    *fault = &zip_is_outside;
    if (central->header_offset > limit || limit - central->header_offset < need)
        return 0;
    int rc =
        self->source->read_at(self->source->arg, central->header_offset, self->local, need, err);
    if (rc)
        return rc;
    *fault = zip_local_check(self->local, central);
    if (*fault == &zip_is_misplaced)
        return 0;
    uint64_t data = central->header_offset + need + zip_u16(self->local + 28);
    if (data > limit || limit - data < central->packed) {
        *fault = &zip_is_outside;
        return 0;
    }
    self->extents[self->extent_count++] =
        (struct extent){central->header_offset, data + central->packed};
    return 0;
}

static int take_entry(struct walk *self, struct err *err)
{
    struct zip_central central;
    const struct archive_fault *misfit;
    int rc = read_central(self, &central, err);
    if (rc)
        return rc;
    if (central.disk != 0 && central.disk != UINT16_MAX)
        return REFUSED("archive-multipart", "the archive is one part of a split archive");
    if ((rc = check_local(self, &central, &misfit, err)))
        return rc;
    struct archive_entry entry = {.fault = central.fault ? central.fault : misfit,
                                  .header_offset = central.header_offset,
                                  .packed_bytes = central.packed,
                                  .size_bytes = central.size,
                                  .crc = central.crc,
                                  .method = (uint8_t)central.method,
                                  .kind = (uint8_t)central.kind,
                                  .executable = central.executable};
    struct name_reading how = {.depth_max = self->limits->depth,
                               .names_max = self->limits->name_bytes,
                               .page = self->page,
                               .is_flagged = central.is_utf8,
                               .is_kept = self->keeps_accents};
    return archive_add(self->archive, entry, central.name, central.name_len, &how, err);
}

/* Reads all names once to learn which code page those are in that are no UTF-8. */
static int choose_page(struct walk *self, struct err *err)
{
    struct codepage_votes votes = {0};
    bool is_dos = true;
    for (uint64_t i = 0; i < self->end.count; i++) {
        struct zip_central central;
        int rc = read_central(self, &central, err);
        if (rc)
            return rc;
        if (utf8_is_valid((const char *)central.name, central.name_len))
            continue;
        is_dos &= central.is_dos;
        codepage_vote(&votes, central.name, central.name_len);
    }
    self->page = codepage_choose(&votes, is_dos);
    self->at = self->end.directory_offset;
    return 0;
}

static int by_begin(const void *a, const void *b)
{
    const struct extent *left = a;
    const struct extent *right = b;
    return (left->begin > right->begin) - (left->begin < right->begin);
}

static int check_extents(struct walk *self, struct err *err)
{
    qsort(self->extents, self->extent_count, sizeof *self->extents, by_begin);
    bool is_whole =
        self->extent_count == self->end.count; /* else what is missing may be in front */
    if (is_whole && self->extent_count > 0 && self->extents[0].begin != 0)
        return REFUSED("archive-prefixed",
                       "there are extra bytes before the first entry of the archive");
    for (size_t i = 1; i < self->extent_count; i++)
        if (self->extents[i].begin < self->extents[i - 1].end)
            return REFUSED("archive-overlap", "two entries of the archive overlap");
    return 0;
}

static int walk(struct walk *self, struct err *err)
{
    uint64_t count = self->end.count;
    if (count > self->limits->entry_count)
        return REFUSED("archive-too-many-entries",
                       "the archive has %llu entries; at most %u are allowed (leave out virtual "
                       "environments, caches and .git)",
                       (unsigned long long)count, self->limits->entry_count);
    if (count == 0 && self->end.directory_bytes == 0)
        return REFUSED("archive-empty", "the archive is empty");
    if (self->end.directory_bytes / ZIP_CENTRAL_BYTES < count)
        return REFUSED("archive-count-lie", "the archive states more entries than it has");
    self->archive->data_bytes = self->end.directory_offset;
    archive_reserve(self->archive, (size_t)count);
    self->extents = mem_new_array((size_t)count + 1, sizeof *self->extents);
    self->window = mem_new(WINDOW_BYTES);
    self->at = self->end.directory_offset;
    int rc = choose_page(self, err);
    for (uint64_t i = 0; !rc && i < count; i++)
        rc = take_entry(self, err);
    if (rc)
        return rc;
    if (self->at != self->end.directory_offset + self->end.directory_bytes)
        return REFUSED("archive-count-lie", "the archive has more entries than it states");
    if ((rc = check_extents(self, err)))
        return rc;
    archive_sort_unique(self->archive);
    return archive_check_readable(self->archive, err);
}

int archive_walk(struct archive *self, const struct archive_source *source,
                 const struct archive_limits *limits, bool keeps_accents, struct err *err)
{
    *self = (struct archive){0};
    owned_mem struct walk *state = mem_new(sizeof *state);
    state->archive = self;
    state->source = source;
    state->limits = limits;
    state->keeps_accents = keeps_accents;
    int rc = archive_end_read(&state->end, source, err);
    if (!rc)
        rc = walk(state, err);
    free(state->window);
    free(state->extents);
    if (rc)
        archive_fini(self);
    return rc;
}

void archive_fini(struct archive *self)
{
    for (size_t i = 0; i < self->block_count; i++)
        free(self->blocks[i]);
    free(self->blocks);
    free(self->entries);
    free(self->notes);
    *self = (struct archive){0};
}
