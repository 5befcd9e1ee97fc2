/* Merges the entries of an incremental upload with those of the project's earlier version, the
 * base. The base is scanned backwards, so that a folder comes after its content and can be dropped
 * if none of that is kept. */
#include "runner/intake/archive/changes.h"

#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/path.h"
#include "runner/intake/archive/name.h"

#include <string.h>

/* Whether the upload replaces an old entry: it has the same path, a file in place of a parent
 * folder, or a folder in place of the file. */
static bool is_replaced(const struct archive *sent, const struct archive_entry *old)
{
    const char *path = old->path;
    char above[ARCHIVE_PATH_MAX + 1];
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        size_t len = (size_t)(slash - path);
        memcpy(above, path, len);
        above[len] = '\0';
        const struct archive_entry *entry = archive_find(sent, above);
        if (entry && entry->kind != ARCHIVE_FOLDER)
            return true;
    }
    return old->kind == ARCHIVE_FOLDER
               ? archive_find(sent, path) != NULL
               : archive_folder_begin(sent, path, strlen(path)) < sent->count;
}

/* Adds a removed path, and its normalised form too unless `base` has the path as written. A link
 * does not count, because it may be a generated alias of the normalised name (spelling.h). */
static void add_removed(struct opt_list *out, const struct archive *base, const char *path)
{
    const struct name_reading how = {.depth_max = UINT32_MAX, .is_flagged = true};
    char normalised[ARCHIVE_PATH_MAX + 1];
    size_t len = strlen(path), at = archive_folder_begin(base, path, len);
    opt_list_add(out, path);
    if ((at == base->count || base->entries[at].kind == ARCHIVE_LINK) &&
        !name_place((const uint8_t *)path, len, &how, normalised, &(bool){false}))
        opt_list_add(out, normalised);
}

static bool is_removed(const char *path, const struct opt_list *removed)
{
    for (size_t i = 0; i < removed->count; i++)
        if (path_is_in(path, removed->items[i]))
            return true;
    return false;
}

static int in_tree_order(const void *a, const void *b)
{
    return archive_path_compare(((const struct archive_entry *)a)->path,
                                ((const struct archive_entry *)b)->path);
}

void changes_apply(struct archive *self, const struct archive *base, const char *const *removed,
                   size_t removed_count)
{
    struct archive_entry *entries =
        mem_new_array(self->count + base->count + 1, sizeof(struct archive_entry));
    struct opt_list removed_paths = {0};
    for (size_t i = 0; i < removed_count; i++)
        add_removed(&removed_paths, base, removed[i]);
    size_t count = 0;
    const char *next = ""; /* the next kept path, which is inside a folder unless that is empty */
    for (size_t i = base->count; i > 0; i--) {
        const struct archive_entry *entry = &base->entries[i - 1];
        if (is_replaced(self, entry) || is_removed(entry->path, &removed_paths) ||
            (entry->kind == ARCHIVE_FOLDER && !path_is_in(next, entry->path)))
            continue;
        next = entry->path;
        entries[count++] = *entry;
    }
    opt_list_fini(&removed_paths);
    if (self->count > 0)
        memcpy(entries + count, self->entries, self->count * sizeof *entries);
    free(self->entries);
    self->entries = entries;
    self->count += count;
    qsort(entries, self->count, sizeof *entries, in_tree_order);
}
