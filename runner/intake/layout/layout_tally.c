/* What the projects of a layout add up to, and whether that is too much. */
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/layout/fold.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/wanted.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>

#define MIB             20
#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)

struct tally {
    const struct archive *archive;
    const struct archive_limits *limits;
};

static const char *within(const struct layout_project *project, const struct archive_entry *entry,
                          char out[NAME_SHOW_MAX])
{
    return name_show((const uint8_t *)entry->path + project->strip,
                     (size_t)entry->path_len - project->strip, out);
}

static void count_entry(struct tally *self, struct layout_project *project,
                        const struct archive_entry *entry)
{
    char shown[NAME_SHOW_MAX];
    project->entry_count++;
    if (entry->kind == ARCHIVE_FOLDER)
        return;
    project->file_count++;
    const char *slash = strrchr(entry->path, '/');
    const char *base = slash ? slash + 1 : entry->path;
    unsigned python = layout_python(base, strlen(base));
    project->python_count += python != 0;
    project->test_count += (python & LAYOUT_TESTS) != 0;
    project->has_autograder |= strcmp(base, WANTED_AUTOGRADER) == 0;
    documents_note(&project->documents, base);
    /* Sizes are declared by strangers: a sum that would wrap stays at the top. */
    if (ckd_add(&project->size_bytes, project->size_bytes, entry->size_bytes))
        project->size_bytes = UINT64_MAX;
    if (entry->kind == ARCHIVE_SPECIAL)
        layout_project_fail(project, "special-file",
                            mem_printf("%s is a pipe, a socket or a device; a project can contain "
                                       "only files, folders and links",
                                       within(project, entry, shown)));
    if (entry->size_bytes > self->limits->file_bytes)
        layout_project_fail(project, "archive-too-large",
                            mem_printf("%s has %" PRIu64 " MiB; a file may have %" PRIu64,
                                       within(project, entry, shown), entry->size_bytes >> MIB,
                                       self->limits->file_bytes >> MIB));
}

/* Returns owned. */
static char *explain_fault(const struct tally *self, const struct archive_entry *entry)
{
    const char *path = entry->spelled ? entry->spelled : entry->path;
    if (strcmp(entry->fault->reason, "archive-too-deep") == 0)
        return mem_printf("%.200s %s; the limit is %" PRIu32, path, entry->fault->why, self->limits->depth);
    return mem_printf("%.200s %s", path, entry->fault->why);
}

static void count_project(struct tally *self, struct layout_project *project)
{
    const struct archive_limits *limits = self->limits;
    for (size_t i = project->first; i < project->end; i++) {
        const struct archive_entry *entry = &self->archive->entries[i];
        if (entry->skipped)
            continue;
        if (entry->fault)
            layout_project_fail(project, entry->fault->reason, explain_fault(self, entry));
        if (entry->path_len > project->strip)
            count_entry(self, project, entry);
    }
    if (project->entry_count > limits->project_entry_count)
        layout_project_fail(project, "archive-too-many-entries",
                            mem_printf("%s has %" PRIu64 " entries; a project may have %" PRIu32, project->name,
                                       project->entry_count, limits->project_entry_count));
    if (project->size_bytes > limits->project_bytes)
        layout_project_fail(project, "archive-too-large",
                            mem_printf("%s has %" PRIu64 " MiB; a project may have %" PRIu64, project->name,
                                       project->size_bytes >> MIB, limits->project_bytes >> MIB));
}

struct twin {
    uint64_t hash; /* of the folded path */
    uint32_t entry;
};

static int by_hash(const void *a, const void *b)
{
    const struct twin *left = a;
    const struct twin *right = b;
    if (left->hash != right->hash)
        return left->hash > right->hash ? 1 : -1;
    return (left->entry > right->entry) - (left->entry < right->entry);
}

/* FNV-1a: a twin that is missed or wrong costs a remark, so nothing stronger is needed. */
static uint64_t fold_hash(const char *path)
{
    char folded[2 * ARCHIVE_PATH_MAX];
    size_t len = fold_path(path, folded, sizeof folded);
    uint64_t hash = UINT64_C(14695981039346656037);
    for (size_t i = 0; i < len; i++)
        hash = (hash ^ (unsigned char)folded[i]) * UINT64_C(1099511628211);
    return hash;
}

static void remark_twins(struct layout *self, const struct archive *archive)
{
    owned_mem struct twin *twins = mem_new_array(archive->count + 1, sizeof *twins);
    size_t count = 0;
    for (size_t i = 0; i < archive->count; i++)
        if (!archive->entries[i].skipped)
            twins[count++] = (struct twin){fold_hash(archive->entries[i].path), (uint32_t)i};
    qsort(twins, count, sizeof *twins, by_hash);
    for (size_t i = 1; i < count; i++) {
        const struct archive_entry *entry = &archive->entries[twins[i].entry];
        if (twins[i].hash == twins[i - 1].hash)
            layout_note_add(&self->remarks, entry->path, entry->path_len,
                            "another name differs from it only in letter case or accents");
    }
}

/* Of one project a limit or a fault of the archive is told at once. */
int layout_refuse_single(const struct layout *self, struct err *err)
{
    const struct layout_project *first = &self->projects[0];
    if (self->project_count == 1 && first->failure && strncmp(first->reason, "archive-", 8) == 0)
        return REFUSED(first->reason, "%s", first->failure);
    return 0;
}

/* The sum is held against its limit without what failed by itself. */
static int check_total(const struct layout *self, const struct archive_limits *limits,
                       struct err *err)
{
    uint64_t total = 0;
    const struct layout_project *largest = NULL;
    for (size_t i = 0; i < self->project_count; i++) {
        const struct layout_project *project = &self->projects[i];
        if (project->failure)
            continue;
        total += project->size_bytes;
        if (!largest || project->size_bytes > largest->size_bytes)
            largest = project;
    }
    if (total <= limits->total_bytes)
        return 0;
    return REFUSED("archive-too-large",
                   "the projects have %" PRIu64 " MiB; at most %" PRIu64
                   " are allowed (the largest is %s with %" PRIu64 ")",
                   total >> MIB, limits->total_bytes >> MIB, largest->name,
                   largest->size_bytes >> MIB);
}

static void look_for_paths(struct layout *self, const struct archive *archive,
                           const struct layout_spec *spec, const struct layout_project *project)
{
    for (size_t i = project->first; i < project->end; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->path_len <= project->strip)
            continue;
        for (size_t k = 0; k < spec->path_count; k++)
            if (path_is_in(entry->path + project->strip, spec->paths[k]))
                self->paths_found |= 1u << k;
    }
}

int layout_tally(struct layout *self, const struct archive *archive, const struct layout_spec *spec,
                 struct err *err)
{
    const struct archive_limits *limits = &spec->limits;
    struct tally tally = {.archive = archive, .limits = limits};
    for (size_t i = 0; i < self->project_count; i++)
        look_for_paths(self, archive, spec, &self->projects[i]);
    for (size_t i = 0; i < self->project_count; i++)
        count_project(&tally, &self->projects[i]);
    int rc = check_total(self, limits, err);
    if (!rc)
        layout_beside_admit(self, spec);
    if (!rc)
        rc = layout_refuse_single(self, err);
    if (!rc)
        remark_twins(self, archive);
    return rc;
}
