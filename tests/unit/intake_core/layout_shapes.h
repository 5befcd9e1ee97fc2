/* A list of paths as an archive, and what layout makes of it, as one line each: the language of the
 * tests of layout. Include after cmocka. */
#ifndef TEST_LAYOUT_SHAPES_H
#define TEST_LAYOUT_SHAPES_H

#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "runner/intake/layout/layout.h"

#include <stdio.h>
#include <string.h>

struct shape {
    struct archive archive;
    struct layout_download download;
    struct layout layout;
    struct buf projects; /* "Ana<Ana/codigo|rui<rui": names, and where their roots are */
    struct buf files;    /* "calc.py|tests/test_calc.py": of all projects, in order */
    struct buf remarks;  /* "what: why|…" */
    struct buf left_out; /* "what|…" */
};

static inline void shape_fini(struct shape *self)
{
    layout_fini(&self->layout);
    layout_download_fini(&self->download);
    archive_fini(&self->archive);
    buf_fini(&self->projects);
    buf_fini(&self->files);
    buf_fini(&self->remarks);
    buf_fini(&self->left_out);
}

static inline int shape_compare(const void *a, const void *b)
{
    return archive_path_compare(((const struct archive_entry *)a)->path,
                                ((const struct archive_entry *)b)->path);
}

/* The content of a file is in the text of its path, which `crc` says where. */
static inline size_t shape_peek(void *arg, const struct archive_entry *entry, char *out,
                                size_t size)
{
    const char *text = entry->crc > 0 ? (const char *)arg + entry->crc : "";
    size_t len = strnlen(text, size);
    memcpy(out, text, len);
    return len;
}

/* Fills the archive with the paths, '|' between them; one with a slash behind is a folder, and
 * behind '=' is the content of a file. */
static inline void shape_archive(struct archive *archive, const char *paths)
{
    char *text = mem_strdup(paths);
    *archive =
        (struct archive){.entries = mem_new_array(strlen(paths) + 1, sizeof(struct archive_entry)),
                         .blocks = mem_new(sizeof(char *)),
                         .block_count = 1,
                         .block_capacity = 1};
    archive->blocks[0] = text;
    archive->peek = shape_peek;
    archive->peek_arg = text;
    for (char *at = text; at && *at;) {
        char *content = strsep(&at, "|");
        char *path = strsep(&content, "=");
        size_t len = strlen(path);
        bool is_folder = path[len - 1] == '/';
        path[len - is_folder] = '\0';
        archive->entries[archive->count] =
            (struct archive_entry){.path = path,
                                   .path_len = (uint16_t)(len - is_folder),
                                   .kind = is_folder ? ARCHIVE_FOLDER : ARCHIVE_FILE,
                                   .crc = content ? (uint32_t)(content - text) : 0,
                                   .size_bytes = is_folder ? 0
                                                 : content ? strlen(content)
                                                           : 10,
                                   .packed_bytes = is_folder ? 0 : 10,
                                   .header_offset = archive->count * 100};
        archive->count++;
    }
    qsort(archive->entries, archive->count, sizeof *archive->entries, shape_compare);
}

static inline void shape_add(struct buf *to, const char *what, const char *gap, const char *more)
{
    buf_printf(to, "%s%s%s%s", to->len > 0 ? "|" : "", what, gap, more);
}

static inline void shape_tell(struct shape *self)
{
    for (size_t i = 0; i < self->layout.project_count; i++) {
        const struct layout_project *project = &self->layout.projects[i];
        shape_add(&self->projects, project->is_tests ? "(tests)" : project->name, "<",
                  project->folder);
        for (size_t at = project->first; at < project->end; at++) {
            const struct archive_entry *entry = &self->archive.entries[at];
            if (!entry->skipped && entry->kind != ARCHIVE_FOLDER)
                shape_add(&self->files, entry->path + project->strip, "", "");
        }
    }
    for (size_t i = 0; i < self->layout.remarks.count; i++) {
        const struct layout_note *note = &self->layout.remarks.rows[i];
        shape_add(&self->remarks, note->path, *note->path ? ": " : "", note->why);
    }
    for (size_t i = 0; i < self->layout.ignored.count; i++)
        shape_add(&self->left_out, self->layout.ignored.rows[i].path, "", "");
}

/* Does what the helper does between the walk and the bundles. `self` is empty before. */
static inline int shape_find(struct shape *self, const char *paths, struct layout_spec spec)
{
    struct err err = ERR_INIT;
    *self = (struct shape){0};
    shape_archive(&self->archive, paths);
    spec.limits = ARCHIVE_LIMITS_DEFAULT;
    spec.download = &self->download;
    if (spec.layout != INTAKE_LAYOUT_ONE)
        layout_undo_download(&self->download, &self->archive, spec.layout == INTAKE_LAYOUT_CLASS);
    int rc = layout_find(&self->layout, &self->archive, &spec, &err);
    if (!rc)
        shape_tell(self);
    return rc;
}

#endif
