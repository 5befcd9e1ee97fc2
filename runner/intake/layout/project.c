/* Copies one project from an uploaded archive into its bundle (compressed tar file), in sorted
 * order. It inserts the folders that the archive does not list, and "spellings": links from the
 * decomposed Unicode form of a name to the stored, composed form. */
#include "runner/intake/layout/project.h"

#include "proto/base/mem.h"
#include "runner/intake/bundle/beside.h"
#include "runner/intake/layout/spelling.h"

#include <stdio.h>
#include <string.h>

#define READ_BYTES ((size_t)64 << 10)

struct writing {
    struct layout_project *project;
    struct bundle_writer *writer;
    struct inflate *inflate;
    size_t top; /* layout_beside_top(), before any file was found damaged */
    struct tar_item item;
    char previous_path[ARCHIVE_PATH_MAX + 1];
    char buffer[READ_BYTES];
};

/* Reads a link's target into `self->item`. Returns 1 if it is complete, 0 if it is too long or
 * contains a NUL, or a negative error. */
static int read_target(struct writing *self, const struct archive_entry *entry, struct err *err)
{
    char *target = self->item.target;
    size_t len = 0;
    ssize_t got;
    while ((got = inflate_read(self->inflate, self->buffer, READ_BYTES, err)) > 0) {
        size_t space = ARCHIVE_LINK_MAX - len;
        memcpy(target + len, self->buffer, (size_t)got < space ? (size_t)got : space);
        len += (size_t)got < space ? (size_t)got : space;
    }
    target[len] = '\0';
    return got < 0 ? (int)got : strlen(target) == entry->size_bytes;
}

static int add_link(struct writing *self, const struct archive_entry *entry, struct err *err)
{
    int rc = read_target(self, entry, err);
    if (rc < 0)
        return rc;
    if (rc > 0 && layout_link_stays(self->item.path, self->item.target))
        return bundle_writer_item(self->writer, &self->item, err);
    layout_project_fail(
        self->project, "link-outside",
        mem_printf("%.128s is a link that leads out of the project", self->item.path));
    return 0;
}

static int add_file(struct writing *self, const struct archive_entry *entry, struct err *err)
{
    self->item.size_bytes = entry->size_bytes;
    int rc = bundle_writer_item(self->writer, &self->item, err);
    while (!rc) {
        ssize_t got = inflate_read(self->inflate, self->buffer, READ_BYTES, err);
        if (got <= 0)
            return (int)got;
        rc = bundle_writer_bytes(self->writer, self->buffer, (size_t)got, err);
    }
    return rc;
}

/* Adds the parent folders of `path` that have not been written yet. An archive need not list
 * folders, but a bundle always does. */
static int add_folders(struct writing *self, const char *path, struct err *err)
{
    for (const char *slash = path; (slash = strchr(slash, '/')) != NULL; slash++) {
        size_t len = (size_t)(slash - path);
        if (strncmp(self->previous_path, path, len) == 0 &&
            (self->previous_path[len] == '/' || self->previous_path[len] == '\0'))
            continue;
        self->item = (struct tar_item){.kind = ARCHIVE_FOLDER};
        memcpy(self->item.path, path, len);
        int rc = bundle_writer_item(self->writer, &self->item, err);
        if (rc)
            return rc;
    }
    snprintf(self->previous_path, sizeof self->previous_path, "%s", path);
    return 0;
}

/* Adds the spelling links that sort before `path`, or all remaining ones if `path` is NULL. */
static int add_spellings(struct writing *self, struct spelling_list *spellings, const char *path,
                         struct err *err)
{
    for (; spellings->next < spellings->count; spellings->next++) {
        const struct spelling *spelling = &spellings->items[spellings->next];
        if (path && archive_path_compare(path, spelling->path) < 0)
            return 0;
        int rc = add_folders(self, spelling->path, err);
        if (rc)
            return rc;
        self->item = (struct tar_item){.kind = ARCHIVE_LINK};
        snprintf(self->item.path, sizeof self->item.path, "%s", spelling->path);
        snprintf(self->item.target, sizeof self->item.target, "%s", spelling->name);
        if ((rc = bundle_writer_item(self->writer, &self->item, err)))
            return rc;
    }
    return 0;
}

static int add_entry(struct writing *self, const struct archive_entry *entry, const char *path,
                     struct err *err)
{
    int rc = add_folders(self, path, err);
    if (rc || entry->is_stored)
        return rc;
    self->item =
        (struct tar_item){.kind = (enum archive_kind)entry->kind,
                          .executable = entry->executable && entry->kind != ARCHIVE_FOLDER};
    snprintf(self->item.path, sizeof self->item.path, "%s", path);
    if (entry->kind == ARCHIVE_FOLDER)
        return bundle_writer_item(self->writer, &self->item, err);
    if ((rc = inflate_next(self->inflate, entry, err)))
        return rc;
    return entry->kind == ARCHIVE_LINK ? add_link(self, entry, err) : add_file(self, entry, err);
}

static int add_entries(struct writing *self, const struct archive *archive,
                       struct spelling_list *spellings, struct err *err)
{
    const struct layout_project *project = self->project;
    int rc = 0;
    for (size_t i = project->first; !rc && i < project->end && !project->failure; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->path_len <= project->strip)
            continue;
        const char *path = entry->path + project->strip;
        rc = add_spellings(self, spellings, path, err);
        if (!rc)
            rc = add_entry(self, entry, path, err);
    }
    return rc || project->failure ? rc : add_spellings(self, spellings, NULL, err);
}

/* ---- the files beside the code --------------------------------------------------------------- */

static int open_beside(struct writing *self, const struct archive *archive,
                       struct inflate_sources from, struct err *err)
{
    const struct layout_beside *beside = &self->project->beside;
    const struct archive view = {
        .entries = beside->entries, .count = beside->count, .data_bytes = archive->data_bytes};
    inflate_free(self->inflate);
    self->inflate = inflate_new(&view, 0, view.count, from, err);
    return self->inflate ? 0 : err->code;
}

/* Returns 1 if the entry can be stored, 0 for a link that leads outside, or an error. */
static int try_entry(struct writing *self, const struct archive_entry *entry, struct err *err)
{
    ssize_t got = inflate_next(self->inflate, entry, err);
    if (!got && entry->kind == ARCHIVE_LINK) {
        const char *path = entry->path + self->top;
        int rc = read_target(self, entry, err);
        return rc > 0 ? layout_link_stays(path, self->item.target) : rc;
    }
    if (!got)
        while ((got = inflate_read(self->inflate, self->buffer, READ_BYTES, err)) > 0)
            continue;
    return got < 0 ? (int)got : 1;
}

/* Reads the files once before the bundle is begun, since a damaged one must not fail the project.
 */
static int drop_damaged(struct writing *self, struct err *err)
{
    struct layout_beside *beside = &self->project->beside;
    self->top = layout_beside_top(self->project);
    for (struct archive_entry *at = beside->entries; at < beside->entries + beside->count; at++) {
        struct err why = ERR_INIT;
        int rc = at->skipped ? 1 : try_entry(self, at, &why);
        if (rc < 0 && rc != ERR_UNPROCESSABLE)
            return (*err = why).code;
        if (rc <= 0)
            layout_beside_drop(beside, at,
                               rc ? inflate_fault(self->inflate)->why
                                  : "is a link that leads out of the submission");
    }
    return 0;
}

static int add_root(struct writing *self, size_t top, struct err *err)
{
    const struct layout_project *project = self->project;
    int rc = add_folders(self, BESIDE_ROOT, err);
    self->item = (struct tar_item){.kind = ARCHIVE_LINK, .path = BESIDE_ROOT};
    snprintf(self->item.target, sizeof self->item.target, "%s",
             top < project->strip ? project->folder + top : ".");
    return rc ? rc : bundle_writer_item(self->writer, &self->item, err);
}

static int add_beside(struct writing *self, size_t top, struct err *err)
{
    const struct layout_beside *beside = &self->project->beside;
    int rc = 0;
    memcpy(self->previous_path, BESIDE_ROOT, sizeof BESIDE_ROOT);
    for (size_t i = 0; !rc && i < beside->count; i++) {
        owned_mem char *path = beside->entries[i].skipped
                                   ? NULL
                                   : mem_printf(BESIDE_FILES "/%s", beside->entries[i].path + top);
        rc = path ? add_entry(self, &beside->entries[i], path, err) : 0;
    }
    return rc;
}

static bool has_beside(const struct layout_project *project)
{
    for (size_t i = 0; i < project->beside.count; i++)
        if (!project->beside.entries[i].skipped)
            return true;
    return false;
}

/* ---- the whole submission -------------------------------------------------------------------- */

static int add_all(struct writing *self, const struct archive *archive, struct inflate_sources from,
                   struct spelling_list *spellings, struct err *err)
{
    const struct layout_project *project = self->project;
    if (has_beside(project) && (open_beside(self, archive, from, err) || drop_damaged(self, err)))
        return err->code;
    size_t top = layout_beside_top(project);
    if (has_beside(project) || (project->beside.keeps_folder && top < project->strip)) {
        self->writer->is_listed = false;
        if (add_root(self, top, err))
            return err->code;
    }
    inflate_free(self->inflate);
    self->inflate = inflate_new(archive, project->first, project->end, from, err);
    if (!self->inflate || add_entries(self, archive, spellings, err))
        return err->code;
    if (project->failure || !has_beside(project))
        return 0;
    return open_beside(self, archive, from, err) ? err->code : add_beside(self, top, err);
}

int project_write(struct layout_project *project, const struct archive *archive,
                  struct inflate_sources from, bool is_exact, struct bundle_writer *writer,
                  struct err *err)
{
    struct spelling_list spellings = {0};
    owned_mem struct writing *self = mem_new(sizeof *self);
    self->project = project;
    self->writer = writer;
    int rc = is_exact ? 0 : spelling_find(&spellings, project, archive, from, err);
    if (!rc)
        rc = add_all(self, archive, from, &spellings, err);
    inflate_free(self->inflate);
    spelling_fini(&spellings);
    if (rc != ERR_UNPROCESSABLE)
        return rc;
    layout_project_fail(project, err->reason, mem_strdup(err->text)); /* a damaged file */
    return 0;
}
