/* nested: decides which archives inside an upload are students' projects, and where their content
 * goes. It works on lists of entries; nested_open.h does the unpacking.
 *
 * An archive is opened only at the top of the upload or directly in a student's folder, and only if
 * that folder has no Python file at any depth (notebooks do not count). Other archives stay files,
 * since tests use them as data. A single archive is unpacked into its own parent folder; several
 * get a subfolder each. */
#ifndef INTAKE_NESTED_H
#define INTAKE_NESTED_H

#include "runner/intake/layout/layout.h"

/* An archive to open. */
struct nested {
    size_t entry;      /* its index among the upload's entries */
    size_t folder_len; /* the length of the folder part of its path; 0 at the top */
    bool is_alone;     /* it is the only archive in that folder */
    bool is_project;   /* it is a project of its own, beside others */
    bool has_twin;     /* another archive there differs only in its extension or letter case */
    bool is_named;     /* it has an archive's extension; otherwise its content decides */
    bool is_guess;     /* it may be data, so it is opened only if it contains Python */
};

#define NESTED_MAX 20000 /* a list that is longer is incomplete */

struct nested_list {
    struct nested *items; /* in tree order */
    size_t count;
    size_t capacity;
};

/* Lists the archives to open. Entries that belong to no project must already be marked as skipped.
 * `spec` has the known facts about the upload's layout. */
void nested_find(struct nested_list *self, const struct archive *archive,
                 const struct layout_spec *spec);
void nested_fini(struct nested_list *self);

/* Whether an unpacked archive contains a Python file or a notebook. */
bool nested_has_python(const struct archive *inner);

/* Replaces the entry of a nested archive by the entries of `inner`, its content. The first `count`
 * entries of `archive` must be sorted; call archive_sort_unique() after the last replacement.
 * Errors: ERR_UNPROCESSABLE if the names need too much memory. */
int nested_place(struct archive *archive, size_t count, const struct nested *nested,
                 const struct archive *inner, const struct archive_limits *limits,
                 struct err *err) ERR_CHECKED;

/* Like nested_place(), for an archive that cannot be opened. It stays a file, and fails its project
 * with `cause`. */
int nested_fail(struct archive *archive, size_t count, const struct nested *nested,
                const struct err *cause, const struct archive_limits *limits,
                struct err *err) ERR_CHECKED;

/* Adds a note to `layout` for each unopened archive that a user may have expected to be opened: at
 * the top of a project, or anywhere in a project without Python. */
void nested_note_unopened(const struct archive *archive, struct layout *layout);

/* Returns the length of a file name without its archive extension, or 0 if it has none. */
size_t nested_stem(const char *name, size_t len);

#endif
