/* Any list of names as the entries of an archive: after a platform's names are undone the entries
 * are still a tree of plain names, and each belongs to one project at most. */
#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/intake/layout/layout.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

/* What the walk lets through: UTF-8, and parts that are neither empty nor lead elsewhere. */
static bool is_path(const char *path)
{
    size_t len = strlen(path);
    bool is_good = len > 0 && len <= ARCHIVE_PATH_MAX && path[0] != '/' && utf8_is_valid(path, len);
    for (const char *part = path; is_good && part; part = strchr(part, '/')) {
        part += *part == '/';
        size_t part_len = strcspn(part, "/");
        is_good = part_len > 0 && part_len <= ARCHIVE_PART_MAX && strncmp(part, "./", 2) != 0 &&
                  strncmp(part, "../", 3) != 0 && strcmp(part, ".") != 0 && strcmp(part, "..") != 0;
    }
    for (size_t i = 0; i < len; i++)
        is_good &= (unsigned char)path[i] >= ' ';
    return is_good;
}

static int by_path(const void *a, const void *b)
{
    return archive_path_compare(((const struct archive_entry *)a)->path,
                                ((const struct archive_entry *)b)->path);
}

static bool is_below(const struct archive_entry *entry, const struct archive_entry *before)
{
    return strncmp(entry->path, before->path, before->path_len) == 0 &&
           (entry->path[before->path_len] == '/' || entry->path[before->path_len] == '\0');
}

/* Lines are paths, with a slash behind that of a folder. */
static void read_archive(struct archive *archive, char *text)
{
    for (char *at = text; at;) {
        char *path = strsep(&at, "\n");
        size_t len = strlen(path);
        bool is_folder = len > 0 && path[len - 1] == '/';
        path[len - is_folder] = '\0';
        if (is_path(path))
            archive->entries[archive->count++] =
                (struct archive_entry){.path = path,
                                       .path_len = (uint16_t)(len - is_folder),
                                       .kind = is_folder ? ARCHIVE_FOLDER : ARCHIVE_FILE};
    }
    qsort(archive->entries, archive->count, sizeof *archive->entries, by_path);
    size_t kept = 0;
    for (size_t i = 0; i < archive->count; i++) {
        const struct archive_entry *before = kept > 0 ? &archive->entries[kept - 1] : NULL;
        if (!before || !is_below(&archive->entries[i], before) ||
            (before->kind == ARCHIVE_FOLDER && archive->entries[i].path_len > before->path_len))
            archive->entries[kept++] = archive->entries[i];
    }
    archive->count = kept;
}

/* Every file has the same content: the lines again, which may well be imports. */
static size_t peek(void *arg, const struct archive_entry *entry, char *out, size_t size)
{
    (void)entry;
    size_t len = strnlen(arg, size);
    memcpy(out, arg, len);
    return len;
}

static void check_tree(const struct archive *archive)
{
    for (size_t i = 0; i < archive->count; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        assert(entry->path_len == strlen(entry->path) && is_path(entry->path));
        assert(i == 0 || archive_path_compare(archive->entries[i - 1].path, entry->path) < 0);
        assert(i == 0 || archive->entries[i - 1].kind == ARCHIVE_FOLDER ||
               !is_below(entry, &archive->entries[i - 1]));
    }
}

static void check_projects(const struct layout *layout, const struct archive *archive)
{
    size_t end = 0;
    assert(layout->project_count > 0);
    for (size_t p = 0; p < layout->project_count; p++) {
        const struct layout_project *project = &layout->projects[p];
        assert(project->first >= end && project->first <= project->end);
        end = project->end;
        for (size_t i = project->first; i < project->end; i++)
            assert(archive->entries[i].path_len + 1u >= project->strip);
    }
    assert(end <= archive->count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (len < 2 || memchr(data + 1, '\0', len - 1))
        return 0;
    struct archive archive = {.entries = mem_new_array(len, sizeof *archive.entries),
                              .blocks = mem_new(sizeof *archive.blocks),
                              .block_count = 1,
                              .block_capacity = 1};
    struct layout_download download;
    struct layout layout;
    struct err err = ERR_INIT;
    struct layout_spec spec = {.layout = (enum intake_layout)(data[0] % 3),
                               .has_tests = data[0] & 64,
                               .download = &download,
                               .limits = ARCHIVE_LIMITS_DEFAULT};
    archive.blocks[0] = mem_strndup((const char *)data + 1, len - 1);
    owned_mem char *content = mem_strdup(archive.blocks[0]);
    archive.peek = peek;
    archive.peek_arg = content;
    read_archive(&archive, archive.blocks[0]);
    layout_undo_download(&download, &archive, spec.layout == INTAKE_LAYOUT_CLASS);
    check_tree(&archive);
    if (layout_find(&layout, &archive, &spec, &err) == 0)
        check_projects(&layout, &archive);
    layout_fini(&layout);
    layout_download_fini(&download);
    archive_fini(&archive);
    return 0;
}
