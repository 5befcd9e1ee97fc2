/* nested: the archives in an upload that are a student's project, and where what they hold goes.
 *
 * An archive is opened where a folder of code could be: at the top of the upload, or directly in a
 * student's folder, and only where no Python file lies at any depth of that folder (a notebook is
 * none: the code is in the archive then). All others are files, since tests use them as data. One
 * archive takes the place of the folder that it lies in; several become a folder each. */
#ifndef INTAKE_NESTED_H
#define INTAKE_NESTED_H

#include "runner/intake/layout.h"

struct nested {
    size_t entry;      /* of the archive file */
    size_t folder_len; /* of its path: the folder that it lies in, 0 for the top */
    bool is_alone;     /* the only archive there */
    bool is_project;   /* one of several at the top: each is a project */
    bool has_twin;     /* another one there has the same name, but for the ending */
    bool is_named;     /* its name says that it is one; else its content has to */
    bool is_guess;     /* its folder may be data, too: it stays unless there is Python in it */
};

struct nested_list {
    struct nested *items; /* in tree order */
    size_t count;
    size_t capacity;
};

/* Finds them in an archive of which all that is no part of a project is skipped. `spec` says what
 * is known of its layout. */
void nested_find(struct nested_list *self, const struct archive *archive,
                 const struct layout_spec *spec);
void nested_fini(struct nested_list *self);

/* Whether there is Python in what an archive holds. */
bool nested_has_python(const struct archive *inner);

/* Puts what an archive holds in its place, and the archive file goes. `archive` is in tree order up
 * to `count` entries, and is to be settled when all is in. Errors: ERR_UNPROCESSABLE when the names
 * take too much memory. */
int nested_place(struct archive *archive, size_t count, const struct nested *nested,
                 const struct archive *inner, const struct archive_limits *limits,
                 struct err *err) ERR_CHECKED;

/* As nested_place() for one that cannot be opened: it stays, as a fault of the project that it
 * would be. */
int nested_fail(struct archive *archive, size_t count, const struct nested *nested,
                const struct err *cause, const struct archive_limits *limits,
                struct err *err) ERR_CHECKED;

/* Remarks on archives that stayed files where somebody may have meant them to be opened: directly
 * in a project, and anywhere in one without Python. */
void nested_note_unopened(const struct archive *archive, struct layout *layout);

/* Returns the length of a file's name without an archive's ending, 0 where it has none. */
size_t nested_stem(const char *name, size_t len);

#endif
