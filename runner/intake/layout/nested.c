/* Chooses the archives inside an upload that hold students' projects, and splices their entries
 * into the upload's list. An archive beside Python code is taken for test data and stays closed.
 * The search descends through folders that only wrap another (LAYOUT_WRAPPER) to a project or a
 * folder of students (LAYOUT_SHELF). */
#include "runner/intake/layout/nested.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/layout/layout_internal.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool has_suffix(const char *name, size_t len, const char *suffix)
{
    size_t suffix_len = strlen(suffix);
    return len >= suffix_len && strncasecmp(name + len - suffix_len, suffix, suffix_len) == 0;
}

size_t nested_stem(const char *name, size_t len)
{
    static const char *const endings[] = {".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst", ".zip",
                                          ".tar",    ".tgz",     ".tbz2",   ".tbz",     ".txz",
                                          ".tzst",   ".7z",      ".rar"};
    for (size_t i = 0; i < countof(endings); i++)
        if (len > strlen(endings[i]) && has_suffix(name, len, endings[i]))
            return len - strlen(endings[i]);
    return 0;
}

/* ---- choosing the archives ------------------------------------------------------------------- */

/* Whether the folder has Python files. Notebooks do not count, because one may be the report on the
 * code in an archive beside it. */
static bool has_python(const struct archive *archive, const struct layout_folder *folder)
{
    return (layout_python_below(archive, folder) & ~(unsigned)LAYOUT_NOTEBOOK) != 0;
}

bool nested_has_python(const struct archive *inner)
{
    struct layout_folder top = layout_top(inner);
    return layout_python_below(inner, &top) != 0;
}

/* Returns the length of the name without its archive extension, if it has one. */
static size_t stem_len(const char *base, size_t len)
{
    size_t stem = nested_stem(base, len);
    return stem ? stem : len;
}

static void mark_same_stems(const struct archive *archive, struct nested *items, size_t count)
{
    owned_json *first_by_stem = json_object(); /* lower-case stem to index */
    for (size_t i = 0; i < count; i++) {
        const char *base = archive->entries[items[i].entry].path + items[i].folder_len;
        owned_mem char *stem = mem_strndup(base, stem_len(base, strlen(base)));
        for (char *at = stem; *at; at++)
            *at = *at >= 'A' && *at <= 'Z' ? (char)(*at | 0x20) : *at;
        const json_t *first = json_object_get(first_by_stem, stem);
        if (first)
            items[i].has_twin = items[json_integer_value(first)].has_twin = true;
        else
            json_object_set_new_nocheck(first_by_stem, stem, json_integer((json_int_t)i));
    }
}

/* Adds the archives directly in a folder, and files without an extension, which may be archives
 * too. Returns the number that have an archive's extension. */
static size_t add_archives(struct nested_list *self, const struct archive *archive,
                           const struct layout_folder *folder)
{
    size_t first = self->count;
    size_t named = 0;
    struct layout_folder child;
    for (size_t at = folder->begin; layout_next(archive, folder, &at, &child);) {
        const char *base;
        size_t len = layout_base(&child, &base);
        const struct archive_entry *entry = &archive->entries[child.begin];
        bool is_named = nested_stem(base, len) > 0;
        if (self->count > NESTED_MAX || layout_is_folder(archive, &child) ||
            entry->kind != ARCHIVE_FILE || entry->fault || (!is_named && memchr(base, '.', len)))
            continue;
        array_append(self->items, self->count, self->capacity,
                     (struct nested){.entry = child.begin,
                                     .folder_len = child.len - len,
                                     .is_named = is_named});
        named += is_named;
    }
    for (size_t i = first; i < self->count; i++)
        self->items[i].is_alone = named + !self->items[i].is_named == 1;
    if (self->count > first)
        mark_same_stems(archive, self->items + first, self->count - first);
    return named;
}

/* Adds the archives directly in a folder, each as a project of its own. */
static void add_project_archives(struct nested_list *self, const struct archive *archive,
                                 const struct layout_folder *folder)
{
    size_t first = self->count;
    add_archives(self, archive, folder);
    for (size_t i = first; i < self->count; i++) {
        self->items[i].is_alone = false;
        self->items[i].is_project = true;
    }
}

/* Adds the archives in each student's folder that has no Python. The folder `excluded`, which may
 * be NULL, is skipped because the caller visits it later. */
static void add_student_archives(struct nested_list *self, const struct archive *archive,
                                 const struct layout_folder *class_folder,
                                 const struct layout_folder *excluded)
{
    struct layout_folder child;
    for (size_t at = class_folder->begin; layout_next(archive, class_folder, &at, &child);)
        if (layout_is_folder(archive, &child) && !layout_is_tests(&child) &&
            !(excluded && excluded->begin == child.begin) && !has_python(archive, &child))
            add_archives(self, archive, &child);
}

/* If one student sent plain code and the others archives, the upload looks like a single project.
 * So the archives in neighbouring folders are added as guesses, which count only if they contain
 * Python. */
static void guess_students(struct nested_list *self, const struct archive *archive,
                           const struct layout_folder *folder, const struct layout_folder *excluded)
{
    size_t first = self->count;
    if (!layout_has_python(archive, folder))
        add_student_archives(self, archive, folder, excluded);
    for (size_t i = first; i < self->count; i++)
        self->items[i].is_guess = true;
}

/* Descends through wrapping folders as layout_find() will, and adds the archives on the way. */
static void find_by_shape(struct nested_list *self, const struct archive *archive,
                          bool is_one_project)
{
    struct layout_folder at = layout_top(archive);
    struct layout_folder inner;
    enum layout_shape shape;
    do {
        size_t first = self->count;
        size_t named = has_python(archive, &at) ? 0 : add_archives(self, archive, &at);
        if (named == 1 || (named > 0 && is_one_project))
            return; /* these archives are the one project */
        for (size_t i = first; i < self->count; i++)
            self->items[i].is_project = true;
        shape = layout_judge(archive, &at, &inner);
        if (!is_one_project && shape == LAYOUT_SHELF)
            add_student_archives(self, archive, &at, NULL);
        else if (!is_one_project)
            guess_students(self, archive, &at, shape == LAYOUT_WRAPPER ? &inner : NULL);
        at = inner;
    } while (shape == LAYOUT_WRAPPER);
}

void nested_find(struct nested_list *self, const struct archive *archive,
                 const struct layout_spec *spec)
{
    *self = (struct nested_list){0};
    struct layout_folder class_folder;
    if (spec->download && spec->download->platform) {
        class_folder = layout_at(archive, spec->download->folder, strlen(spec->download->folder));
        add_student_archives(self, archive, &class_folder, NULL);
    } else if (spec->layout == INTAKE_LAYOUT_CLASS && layout_class(archive, &class_folder)) {
        add_project_archives(self, archive, &class_folder);
        add_student_archives(self, archive, &class_folder, NULL);
    } else {
        find_by_shape(self, archive, spec->layout == INTAKE_LAYOUT_ONE);
    }
}

void nested_fini(struct nested_list *self)
{
    free(self->items);
    *self = (struct nested_list){0};
}

/* ---- placing their content ------------------------------------------------------------------- */

/* Whether there is something of this name in the folder that the archive lies in. */
static bool is_taken(const struct archive *archive, const struct nested *nested, const char *name,
                     size_t len)
{
    owned_mem char *path = mem_printf("%.*s%.*s", (int)nested->folder_len,
                                      archive->entries[nested->entry].path, (int)len, name);
    return archive_folder_begin(archive, path, strlen(path)) < archive->count;
}

/* Whether a top-level name of `inner` already exists beside the archive. Sets `*single_len` to the
 * length of the only top-level name, or to 0 if there are several. */
static bool has_collision(const struct archive *archive, const struct nested *nested,
                          const struct archive *inner, size_t *single_len)
{
    bool found = false;
    size_t count = 0;
    for (size_t i = 0; i < inner->count; count++) {
        const char *path = inner->entries[i].path;
        *single_len = strcspn(path, "/");
        found |= is_taken(archive, nested, path, *single_len);
        i = archive_folder_end(inner, i, path, *single_len);
    }
    *single_len = count == 1 ? *single_len : 0;
    return found;
}

/* Writes the folder that receives the archive's content, with a final slash, or "" for the top. */
static void choose_folder(const struct archive *archive, const struct nested *nested,
                          const struct archive *inner, char out[2 * ARCHIVE_PATH_MAX])
{
    const char *path = archive->entries[nested->entry].path;
    const char *name = path + nested->folder_len;
    size_t stem = stem_len(name, strlen(name));
    size_t single_len = 0;
    bool is_blocked = inner && has_collision(archive, nested, inner, &single_len);
    bool has_own_folder =
        inner && single_len == stem && memcmp(inner->entries[0].path, name, stem) == 0;
    if (inner && !is_blocked && (nested->is_alone || (has_own_folder && !nested->has_twin))) {
        snprintf(out, (size_t)2 * ARCHIVE_PATH_MAX, "%.*s", (int)nested->folder_len, path);
        return;
    }
    bool is_dots = strspn(name, ".") >= stem; /* "...zip" would give the folder ".." */
    bool keeps_extension = is_dots || nested->has_twin || is_taken(archive, nested, name, stem);
    snprintf(out, (size_t)2 * ARCHIVE_PATH_MAX, "%.*s%.*s/", (int)nested->folder_len, path,
             (int)(keeps_extension ? strlen(name) : stem), name);
}

/* Marks the archive's own entry for removal by archive_sort_unique(). */
static void drop_file(struct archive *archive, const struct nested *nested)
{
    archive->entries[nested->entry].path_len = 0;
}

int nested_place(struct archive *archive, size_t count, const struct nested *nested,
                 const struct archive *inner, const struct archive_limits *limits, struct err *err)
{
    const struct name_reading how = {
        .depth_max = limits->depth, .names_max = limits->name_bytes, .is_flagged = true};
    char path[3 * ARCHIVE_PATH_MAX + 1];
    struct archive before = *archive;
    before.count = count;
    choose_folder(&before, nested, inner, path);
    size_t len = strlen(path);
    drop_file(archive, nested);
    archive_reserve(archive, inner->count + 1);
    int rc = len > 0 ? archive_add(archive, (struct archive_entry){.kind = ARCHIVE_FOLDER},
                                   (const uint8_t *)path, len, &how, err)
                     : 0;
    for (size_t i = 0; !rc && i < inner->count; i++) {
        const struct archive_entry *entry = &inner->entries[i];
        memcpy(path + len, entry->path, (size_t)entry->path_len + 1);
        rc = archive_add(archive, *entry, (const uint8_t *)path, len + entry->path_len, &how, err);
    }
    for (size_t i = 0; !rc && i < inner->note_count; i++) {
        snprintf(path + len, ARCHIVE_PATH_MAX, "%s", inner->notes[i].path);
        if (strlen(path) <= ARCHIVE_PATH_MAX)
            archive_note(archive, path, inner->notes[i].why, inner->notes[i].is_left_out);
    }
    return rc;
}

int nested_fail(struct archive *archive, size_t count, const struct nested *nested,
                const struct err *cause, const struct archive_limits *limits, struct err *err)
{
    const struct name_reading how = {
        .depth_max = limits->depth, .names_max = limits->name_bytes, .is_flagged = true};
    char path[3 * ARCHIVE_PATH_MAX + 1];
    char why[ERR_TEXT_MAX + 32];
    struct archive before = *archive;
    struct archive_entry file = archive->entries[nested->entry];
    const char *name = file.path + nested->folder_len;
    before.count = count;
    snprintf(why, sizeof why, "cannot be unpacked: %s", cause->text);
    file.fault = archive_keep_fault(archive, cause->reason, why);
    if (nested->is_alone)
        snprintf(path, sizeof path, "%s", file.path);
    else {
        choose_folder(&before, nested, NULL, path);
        size_t len = strlen(path);
        snprintf(path + len, sizeof path - len, "%s", name);
    }
    drop_file(archive, nested);
    archive_reserve(archive, 1);
    return archive_add(archive, file, (const uint8_t *)path, strlen(path), &how, err);
}

/* Returns why an archive was not unpacked, or NULL if the entry needs no note. */
static const char *explain_unopened(const struct layout_project *project,
                                    const struct archive_entry *entry, bool is_beside_python)
{
    if (entry->skipped || entry->kind != ARCHIVE_FILE || !nested_stem(entry->path, entry->path_len))
        return NULL;
    if (!is_beside_python)
        return "not unpacked: only archives directly in a student's folder are, and no archives "
               "within archives";
    return strchr(entry->path + project->strip, '/')
               ? NULL
               : "not unpacked: there are Python files beside it";
}

void nested_note_unopened(const struct archive *archive, struct layout *layout)
{
    for (size_t p = 0; p < layout->project_count; p++) {
        const struct layout_project *project = &layout->projects[p];
        const struct layout_folder folder = {.begin = project->first, .end = project->end};
        bool is_beside_python = has_python(archive, &folder);
        if (project->failure || project->is_tests)
            continue;
        for (size_t i = project->first; i < project->end; i++) {
            const struct archive_entry *entry = &archive->entries[i];
            const char *why = explain_unopened(project, entry, is_beside_python);
            if (why)
                layout_note_add(&layout->remarks, entry->path, entry->path_len, why);
        }
    }
}
