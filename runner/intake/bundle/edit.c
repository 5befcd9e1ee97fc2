/* Stores an incremental upload as a patch. The listings (paths and hashes) of the kept and the
 * uploaded files are merged and compared with the listing of the base version. Patches always refer
 * to the base, so they never form a chain. */
#include "runner/intake/bundle/edit.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/intake/archive/archive_list.h"

#include <fcntl.h>
#include <string.h>

bool edit_needs_content(const struct patched *earlier, const struct archive *sent,
                        const char *const *removed, size_t removed_count)
{
    for (size_t i = 0; i < removed_count; i++)
        if (!utf8_is_ascii(removed[i]))
            return true;
    for (size_t i = 0; i < sent->count; i++)
        if (!utf8_is_ascii(sent->entries[i].path) &&
            !listing_find(&earlier->merged, sent->entries[i].path))
            return true;
    return false;
}

void edit_list_stored(const struct patched *earlier, struct archive *out)
{
    archive_reserve(out, earlier->merged.count);
    for (size_t i = 0; i < earlier->merged.count; i++) {
        const struct listing_row *row = &earlier->merged.rows[i];
        enum archive_kind kind = row->kind == LISTING_FOLDER ? ARCHIVE_FOLDER
                                 : row->kind == LISTING_LINK ? ARCHIVE_LINK
                                                             : ARCHIVE_FILE;
        out->entries[out->count++] = (struct archive_entry){.path = row->path,
                                                            .path_len = (uint16_t)strlen(row->path),
                                                            .size_bytes = row->size_bytes,
                                                            .kind = (uint8_t)kind,
                                                            .is_stored = true};
    }
}

int edit_finish(struct patched *earlier, const struct archive *archive, int dir_fd,
                const char *name, struct bundle_facts *out, struct err *err)
{
    const struct listing *base = &earlier->own[PATCHED_BASE];
    owned_listing stored = {0}, tree = {0}, patch = {0};
    owned_fd int sent = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    owned_fd int fd = sent < 0 || unlinkat(dir_fd, name, 0)
                          ? -1
                          : openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return err_set(err, ERR_IO, "replace a bundle: %m");
    if (patched_set(earlier, PATCHED_SENT, sent, err))
        return err->code;
    for (size_t i = 0; i < archive->count; i++)
        if (archive->entries[i].is_stored && !archive->entries[i].skipped)
            listing_add(&stored, listing_find(&earlier->merged, archive->entries[i].path));
    listing_merge(&tree, &stored, &earlier->own[PATCHED_SENT]);
    listing_diff(&patch, base, &tree);
    out->is_patch = listing_is_small(&patch, base);
    int rc = patched_write(earlier, out->is_patch ? &patch : &tree, true, fd, out, err);
    out->tree = listing_hash(&tree);
    return rc;
}
