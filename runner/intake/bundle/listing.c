/* Encodes, compares and merges listings: the sorted paths and hashes of a project's files. A patch
 * is a listing of the differences from a base version. Every operation on two listings is one merge
 * pass, in which next_pair() yields both rows of each path. */
#include "runner/intake/bundle/listing.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <endian.h>
#include <string.h>

#define AT_SIZE       1
#define AT_PATH       (LISTING_AT_HASH + HASH_BYTES)
#define FILE_MAX      (UINT64_C(8) << 30) /* the size limit of a file in a tar header */
#define PATCH_DIVISOR 10

void listing_fini(struct listing *self)
{
    free(self->rows);
    *self = (struct listing){0};
}

void listing_add(struct listing *self, const struct listing_row *row)
{
    array_append(self->rows, self->count, self->capacity, *row);
}

static int by_path(const void *path, const void *row)
{
    return archive_path_compare(path, ((const struct listing_row *)row)->path);
}

const struct listing_row *listing_find(const struct listing *self, const char *path)
{
    return self->count ? bsearch(path, self->rows, self->count, sizeof *self->rows, by_path) : NULL;
}

struct listing_row listing_row_of(const struct tar_item *item)
{
    struct listing_row row = {.path = item->path, .kind = LISTING_FOLDER};
    if (item->kind == ARCHIVE_FILE) {
        row.kind = item->executable ? LISTING_EXECUTABLE : LISTING_FILE;
        row.size_bytes = item->size_bytes;
    } else if (item->kind == ARCHIVE_LINK) {
        row.kind = LISTING_LINK;
        row.size_bytes = strlen(item->target);
        row.hash = hash_of(item->target, row.size_bytes);
    }
    return row;
}

bool listing_row_equals(const struct listing_row *a, const struct listing_row *b)
{
    return a->kind == b->kind && a->size_bytes == b->size_bytes &&
           memcmp(&a->hash, &b->hash, sizeof a->hash) == 0 && strcmp(a->path, b->path) == 0;
}

/* ---- encoding -------------------------------------------------------------------------------- */

void listing_put_row(struct buf *out, const struct listing_row *row)
{
    uint64_t size = htole64(row->size_bytes);
    buf_putc(out, (char)row->kind);
    buf_append(out, &size, sizeof size);
    buf_append(out, &row->hash, sizeof row->hash);
    buf_append(out, row->path, strlen(row->path) + 1);
}

static bool can_follow(const struct listing *self, const struct listing_row *row)
{
    static const char kinds[] = {LISTING_FILE, LISTING_EXECUTABLE, LISTING_LINK, LISTING_FOLDER,
                                 LISTING_REMOVED};
    /* archive_path_compare() cannot tell the byte 1 from a slash. */
    return memchr(kinds, (int)row->kind, sizeof kinds) && row->size_bytes < FILE_MAX &&
           strlen(row->path) <= ARCHIVE_PATH_MAX && path_is_below(row->path) &&
           !strchr(row->path, 1) &&
           (self->count == 0 || by_path(row->path, &self->rows[self->count - 1]) > 0);
}

int listing_read(struct listing *out, const char *bytes, size_t len, unsigned layer,
                 struct err *err)
{
    while (len > 0) {
        const char *end = len > AT_PATH ? memchr(bytes + AT_PATH, 0, len - AT_PATH) : NULL;
        if (!end)
            return err_set(err, ERR_CORRUPT, "the listing of a bundle is incomplete");
        struct listing_row row = {
            .path = bytes + AT_PATH, .kind = (enum listing_kind)(uint8_t)bytes[0], .layer = layer};
        memcpy(&row.size_bytes, bytes + AT_SIZE, sizeof row.size_bytes);
        memcpy(&row.hash, bytes + LISTING_AT_HASH, sizeof row.hash);
        row.size_bytes = le64toh(row.size_bytes);
        if (!can_follow(out, &row))
            return err_set(err, ERR_CORRUPT, "the listing of a bundle has an invalid row");
        listing_add(out, &row);
        len -= (size_t)(end + 1 - bytes);
        bytes = end + 1;
    }
    return 0;
}

struct hash listing_hash(const struct listing *self)
{
    owned_buf bytes = BUF_INIT;
    for (size_t i = 0; i < self->count; i++)
        listing_put_row(&bytes, &self->rows[i]);
    return hash_of(buf_str(&bytes), bytes.len);
}

/* ---- two listings ---------------------------------------------------------------------------- */

struct pair {
    size_t old_at, new_at;
    const struct listing_row *old, *new; /* the rows of one path; one may be NULL */
};

static bool next_pair(struct pair *self, const struct listing *old, const struct listing *new)
{
    bool has_old = self->old_at < old->count, has_new = self->new_at < new->count;
    if (!has_old && !has_new)
        return false;
    int order = has_old ? -1 : 1;
    if (has_old && has_new)
        order = by_path(old->rows[self->old_at].path, &new->rows[self->new_at]);
    self->old = order <= 0 ? &old->rows[self->old_at++] : NULL;
    self->new = order >= 0 ? &new->rows[self->new_at++] : NULL;
    return true;
}

void listing_merge(struct listing *out, const struct listing *base, const struct listing *patch)
{
    for (struct pair at = {0}; next_pair(&at, base, patch);) {
        const struct listing_row *row = at.new ? at.new : at.old;
        if (row->kind != LISTING_REMOVED)
            listing_add(out, row);
    }
}

void listing_diff(struct listing *out, const struct listing *base, const struct listing *tree)
{
    owned_listing above = {0}; /* unchanged folders above the current path, not yet in `out` */
    for (struct pair at = {0}; next_pair(&at, base, tree);) {
        struct listing_row row =
            at.new ? *at.new : (struct listing_row){.path = at.old->path, .kind = LISTING_REMOVED};
        while (above.count > 0 && !path_is_in(row.path, above.rows[above.count - 1].path))
            above.count--;
        if (at.old && listing_row_equals(at.old, &row)) {
            if (row.kind == LISTING_FOLDER)
                listing_add(&above, &row);
            continue;
        }
        for (size_t i = 0; i < above.count; i++)
            listing_add(out, &above.rows[i]);
        above.count = 0;
        listing_add(out, &row);
    }
}

static uint64_t stored_bytes(const struct listing_row *row)
{
    return row ? TAR_BLOCK + row->size_bytes : 0;
}

bool listing_is_small(const struct listing *patch, const struct listing *base)
{
    uint64_t whole = 0, added = 0, superseded = 0;
    for (struct pair at = {0}; next_pair(&at, base, patch);) {
        whole += stored_bytes(at.old);
        added += stored_bytes(at.new);
        superseded += at.new ? stored_bytes(at.old) : 0;
    }
    return added <= whole / PATCH_DIVISOR && superseded <= whole / PATCH_DIVISOR;
}

void listing_mark_used(const struct listing *base, const struct listing *patch, bool *is_used)
{
    for (struct pair at = {0}; next_pair(&at, base, patch);)
        if (at.old && (!at.new || listing_row_equals(at.old, at.new)))
            is_used[at.old - base->rows] = true;
}
