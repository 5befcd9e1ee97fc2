/* Finds file names that a project's code spells in decomposed Unicode (NFD), which works on macOS
 * and needs a link on Linux. It lists the path segments that have a different decomposed form,
 * searches the Python files for these forms, and keeps those that occur. */
#include "runner/intake/layout/spelling.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <string.h>
#include <strings.h>

#include <utf8proc.h>

#define SOURCE_MAX       ((size_t)1 << 20)   /* larger files are not handwritten, and are skipped */
#define SEARCH_BYTES_MAX (UINT64_C(1) << 31) /* the limit of source bytes times names */

static bool is_python(const struct archive_entry *entry)
{
    return entry->kind == ARCHIVE_FILE && entry->path_len > 3 &&
           strcasecmp(entry->path + entry->path_len - 3, ".py") == 0;
}

static bool has_python(const struct archive *archive, size_t from, size_t end)
{
    for (size_t i = from; i < end; i++)
        if (!archive->entries[i].skipped && is_python(&archive->entries[i]))
            return true;
    return false;
}

/* Adds the segment [start, end) of the path of entry `at` as a candidate, if it can have a link.
 * That entry must be the first with this segment. */
static void add_part(struct spelling_list *self, const struct layout_project *project,
                     const struct archive *archive, size_t at, size_t start, size_t end)
{
    const char *path = archive->entries[at].path;
    owned_mem char *name = mem_strndup(path + start, end - start);
    char *decomposed = (char *)utf8proc_NFD((const utf8proc_uint8_t *)name);
    if (decomposed && strcmp(decomposed, name) != 0 && strlen(decomposed) <= ARCHIVE_PART_MAX &&
        start - project->strip + strlen(decomposed) <= ARCHIVE_PATH_MAX &&
        !has_python(archive, at, archive_folder_end(archive, at, path, end))) {
        owned_mem char *other = mem_printf("%.*s%s", (int)start, path, decomposed);
        if (!archive_find(archive, other)) {
            array_append(self->items, self->count, self->capacity,
                         (struct spelling){.path = mem_strdup(other + project->strip),
                                           .name = steal_ptr(&name)});
        }
    }
    free(decomposed);
}

/* Lists each path segment that has a different decomposed form, once. */
static void find_parts(struct spelling_list *self, const struct layout_project *project,
                       const struct archive *archive)
{
    const char *before = "";
    for (size_t i = project->first; i < project->end; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->path_len <= project->strip)
            continue;
        const char *path = entry->path;
        for (size_t start = project->strip, end; start < entry->path_len; start = end + 1) {
            end = start + strcspn(path + start, "/");
            bool is_known =
                /* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): end bytes have matched */
                strncmp(before, path, end) == 0 && (before[end] == '/' || before[end] == '\0');
            for (size_t k = start; !is_known && k < end; k++)
                if ((unsigned char)path[k] >= 0x80) {
                    add_part(self, project, archive, i, start, end);
                    break;
                }
        }
        before = path;
    }
}

static void mark_used_names(struct spelling_list *self, const char *text, size_t len,
                            uint64_t *searched_bytes)
{
    *searched_bytes += (uint64_t)len * self->count;
    for (size_t i = 0; *searched_bytes < SEARCH_BYTES_MAX && i < self->count; i++) {
        const char *name = path_base_name(self->items[i].path);
        if (!self->items[i].is_used)
            self->items[i].is_used = memmem(text, len, name, strlen(name)) != NULL;
    }
}

static int read_sources(struct spelling_list *self, const struct layout_project *project,
                        const struct archive *archive, struct inflate *inflate, struct err *err)
{
    owned_mem char *text = mem_new(SOURCE_MAX);
    uint64_t searched_bytes = 0;
    for (size_t i = project->first; i < project->end; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->is_stored ||
            (entry->kind != ARCHIVE_FILE && entry->kind != ARCHIVE_LINK))
            continue;
        ssize_t got = inflate_next(inflate, entry, err);
        size_t len = 0;
        if (!got && is_python(entry) && entry->size_bytes < SOURCE_MAX)
            while ((got = inflate_read(inflate, text + len, SOURCE_MAX - len, err)) > 0)
                len += (size_t)got;
        if (got)
            return (int)got;
        mark_used_names(self, text, len, &searched_bytes);
    }
    return 0;
}

static int by_path(const void *a, const void *b)
{
    return archive_path_compare(((const struct spelling *)a)->path,
                                ((const struct spelling *)b)->path);
}

static void keep_used(struct spelling_list *self)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->count; i++) {
        if (self->items[i].is_used) {
            self->items[kept++] = self->items[i];
            continue;
        }
        free(self->items[i].path);
        free(self->items[i].name);
    }
    self->count = kept;
    if (kept > 0)
        qsort(self->items, kept, sizeof *self->items, by_path);
}

int spelling_find(struct spelling_list *self, const struct layout_project *project,
                  const struct archive *archive, struct inflate_sources from, struct err *err)
{
    *self = (struct spelling_list){0};
    find_parts(self, project, archive);
    if (self->count == 0)
        return 0;
    struct inflate *inflate = inflate_new(archive, project->first, project->end, from, err);
    int rc = inflate ? read_sources(self, project, archive, inflate, err) : err->code;
    inflate_free(inflate);
    keep_used(self);
    return rc;
}

void spelling_fini(struct spelling_list *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->items[i].path);
        free(self->items[i].name);
    }
    free(self->items);
    *self = (struct spelling_list){0};
}
