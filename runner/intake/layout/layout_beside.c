/* Decides which files outside of a project's root are stored with it (bundle/beside.h). They get
 * the room that the projects leave, so that they never fail a project that can be marked. */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "runner/intake/bundle/beside.h"
#include "runner/intake/layout/layout_internal.h"

#include <inttypes.h>
#include <string.h>

#define MIB 20

void layout_beside_add(struct layout_beside *self, const struct archive *archive,
                       const struct layout_folder *what)
{
    for (size_t i = what->begin; i < what->end; i++)
        if (!archive->entries[i].skipped && archive->entries[i].kind != ARCHIVE_FOLDER)
            array_append(self->entries, self->count, self->capacity, archive->entries[i]);
}

void layout_beside_drop(struct layout_beside *self, struct archive_entry *entry, const char *why)
{
    const char *name = entry->path + self->strip;
    entry->skipped = true;
    if (!self->why)
        self->why = mem_printf("%.200s %s", name, why);
    if (self->dropped.len + strlen(", ") + strlen(name) > LAYOUT_LEFT_OUT_MAX)
        self->more++;
    else
        buf_printf(&self->dropped, "%s%s", self->dropped.len > 0 ? ", " : "", name);
}

/* Returns why no bundle can hold the entry, or NULL. */
static const char *find_fault(const struct layout_beside *self, const struct archive_entry *entry)
{
    if (entry->fault)
        return entry->fault->why;
    if (entry->kind == ARCHIVE_SPECIAL)
        return "is a pipe, a socket or a device";
    return strlen(BESIDE_FILES "/") + entry->path_len - self->strip > ARCHIVE_PATH_MAX
               ? "has too long a path"
               : NULL;
}

/* What the limits still allow. */
struct room {
    uint64_t entry_count, project_bytes, total_bytes;
};

/* Returns owned: the limit that the entry would exceed; or NULL. */
static char *find_excess(const struct archive_entry *entry, const struct room *room,
                         const struct archive_limits *limits)
{
    if (entry->size_bytes > limits->file_bytes)
        return mem_printf("has %" PRIu64 " MiB; a file may have %" PRIu64, entry->size_bytes >> MIB,
                          limits->file_bytes >> MIB);
    if (entry->size_bytes > room->project_bytes)
        return mem_printf("exceeds the %" PRIu64 " MiB that a submission may have",
                          limits->project_bytes >> MIB);
    if (entry->size_bytes > room->total_bytes)
        return mem_printf("exceeds the %" PRIu64 " MiB that all submissions together may have",
                          limits->total_bytes >> MIB);
    return room->entry_count > 0
               ? NULL
               : mem_printf("exceeds the %" PRIu32 " entries that a submission may have",
                            limits->project_entry_count);
}

static void admit(struct layout_project *project, struct archive_entry *entry, struct room *room,
                  const struct layout_spec *spec)
{
    struct layout_beside *beside = &project->beside;
    const char *fault = find_fault(beside, entry);
    owned_mem char *excess = fault ? NULL : find_excess(entry, room, &spec->limits);
    if (excess && spec->needs_all)
        layout_project_fail(project,
                            room->entry_count ? "archive-too-large" : "archive-too-many-entries",
                            mem_printf("%.200s %s", entry->path + beside->strip, excess));
    if (fault || excess) {
        layout_beside_drop(beside, entry, fault ? fault : excess);
        return;
    }
    room->entry_count--;
    room->project_bytes -= entry->size_bytes;
    room->total_bytes -= entry->size_bytes;
}

static int by_path(const void *a, const void *b)
{
    return archive_path_compare(((const struct archive_entry *)a)->path,
                                ((const struct archive_entry *)b)->path);
}

static size_t count_folders(const char *path)
{
    size_t count = 0;
    for (; *path; path++)
        count += *path == '/';
    return count;
}

/* Outer files come first, so that a folder of data does not displace the report. */
static int by_depth(const void *a, const void *b)
{
    size_t left = count_folders(((const struct archive_entry *)a)->path);
    size_t right = count_folders(((const struct archive_entry *)b)->path);
    return left == right ? by_path(a, b) : left < right ? -1 : 1;
}

void layout_beside_admit(struct layout *self, const struct layout_spec *spec)
{
    const struct archive_limits *limits = &spec->limits;
    struct room room = {.total_bytes = limits->total_bytes};
    for (size_t p = 0; p < self->project_count; p++)
        room.total_bytes -= self->projects[p].failure ? 0 : self->projects[p].size_bytes;
    for (size_t p = 0; p < self->project_count; p++) {
        struct layout_project *project = &self->projects[p];
        struct layout_beside *beside = &project->beside;
        if (project->failure || beside->count == 0)
            continue;
        room.entry_count = limits->project_entry_count - project->entry_count;
        room.project_bytes = limits->project_bytes - project->size_bytes;
        qsort(beside->entries, beside->count, sizeof *beside->entries, by_depth);
        for (size_t i = 0; i < beside->count; i++)
            admit(project, &beside->entries[i], &room, spec);
        qsort(beside->entries, beside->count, sizeof *beside->entries, by_path);
    }
}

size_t layout_beside_top(const struct layout_project *project)
{
    const struct layout_beside *beside = &project->beside;
    if (beside->keeps_folder)
        return beside->strip;
    owned_mem char *root = mem_printf("%s/", project->folder);
    size_t top = project->strip;
    for (size_t i = 0; i < beside->count; i++)
        while (!beside->entries[i].skipped && top > 0 &&
               (root[top - 1] != '/' || strncmp(root, beside->entries[i].path, top) != 0))
            top--;
    return top;
}

/* The warning goes before the other remarks, which a large class has too many of to list. */
static void warn(struct layout_notes *remarks, const char *name, const char *why)
{
    if (remarks->count == LAYOUT_NOTES_MAX) {
        remarks->more++;
        free(remarks->rows[--remarks->count].path);
        free(remarks->rows[remarks->count].why);
    }
    layout_note_add_as(remarks, name, strlen(name), why, MESSAGE_FILES_LEFT_OUT);
    struct layout_note row = remarks->rows[remarks->count - 1];
    size_t at = remarks->count - 1;
    for (; at > 1 && remarks->rows[at - 1].message != row.message; at--)
        remarks->rows[at] = remarks->rows[at - 1];
    remarks->rows[at] = row;
}

void layout_beside_finish(struct layout *self, struct layout_project *project)
{
    struct layout_beside *beside = &project->beside;
    for (size_t i = 0; i < beside->count; i++) {
        project->file_count += !beside->entries[i].skipped;
        project->size_bytes += beside->entries[i].skipped ? 0 : beside->entries[i].size_bytes;
    }
    if (!beside->why)
        return;
    if (beside->more > 0)
        buf_printf(&beside->dropped,
                   beside->dropped.len > 0 ? " and %zu more" : "%zu with long names", beside->more);
    project->left_out = buf_steal(&beside->dropped);
    owned_mem char *why = mem_printf("%s is tested and stored without %s (%.300s)", project->name,
                                     project->left_out, beside->why);
    warn(&self->remarks, project->name, why);
}

void layout_beside_fini(struct layout_beside *self)
{
    free(self->entries);
    free(self->why);
    buf_fini(&self->dropped);
}
