/* The parts of layout, for each other. */
#ifndef INTAKE_LAYOUT_INTERNAL_H
#define INTAKE_LAYOUT_INTERNAL_H

#include "runner/intake/layout/layout.h"

#include <sys/types.h>

/* A folder of the archive: entries[begin .. end-1], all of whose paths start with `path`. */
struct layout_folder {
    const char *path; /* not terminated: `len` bytes; borrowed from an entry, "" for the top */
    size_t len;
    size_t begin;
    size_t end;
};

struct layout_folder layout_top(const struct archive *archive);

/* Steps through what is directly in a folder. `at` starts as folder->begin. Returns false at the
 * end; otherwise `child` is the next one, a file where child->len is the entry's whole path and the
 * entry is no folder. Skipped entries are passed over; `at` moves behind the child. */
bool layout_next(const struct archive *archive, const struct layout_folder *folder, size_t *at,
                 struct layout_folder *child);

/* Whether `child` is a folder (explicit or only implied by what is in it). */
bool layout_is_folder(const struct archive *archive, const struct layout_folder *child);

/* The last part of a folder's or file's path. Returns its length. */
size_t layout_base(const struct layout_folder *child, const char **base);

/* Marks and names what never belongs to a project. */
void layout_skip(struct archive *archive, struct layout_notes *ignored);

/* The entry called `file` directly in a folder, NULL when there is none. */
const struct archive_entry *layout_in(const struct archive *archive,
                                      const struct layout_folder *folder, const char *file);

/* What the name of a file says: bits, none for other files than Python's. */
enum {
    LAYOUT_PYTHON = 1,
    LAYOUT_TESTS = 2,    /* a module of tests */
    LAYOUT_CODE = 4,     /* a module of something else */
    LAYOUT_FIXTURES = 8, /* conftest.py */
    LAYOUT_NOTEBOOK = 16,
    LAYOUT_PYTHON_ALL = 31
};
unsigned layout_python(const char *base, size_t len);
unsigned layout_python_below(const struct archive *archive, const struct layout_folder *folder);

bool layout_is_settings(const char *base, size_t len);
bool layout_is_requirements(const char *base, size_t len);

/* Whether it is called tests, test or src: then it is a part of a project and never one. */
bool layout_is_part(const struct layout_folder *child);

/* Whether its name says that tests are in it, in the words of several languages. */
bool layout_is_tests(const struct layout_folder *child);

/* Whether its name is that of a part of a program, or of what is handed in with one: backend,
 * images, report; again in several languages. */
bool layout_is_piece(const struct layout_folder *child);

/* Whether its name says that a program's input is in it. */
bool layout_is_data(const struct layout_folder *child);

/* Whether its name says that it holds students' folders: late, corrections, submissions. */
bool layout_is_shelf(const struct layout_folder *child);

enum layout_shape {
    LAYOUT_PROJECT, /* this folder is a project */
    LAYOUT_WRAPPER, /* the one folder in it that matters is to be looked at instead */
    LAYOUT_SHELF,   /* each of its folders is a project */
};

/* `inner` is set for a wrapper. */
enum layout_shape layout_judge(const struct archive *archive, const struct layout_folder *folder,
                               struct layout_folder *inner);

/* The root of what is known to be one project: the folder in which the code is. */
struct layout_folder layout_home(const struct archive *archive, const struct layout_folder *folder);

/* Whether Python in a folder, at any depth, imports another of the folders right in it by its name.
 * False where no content is at hand. */
bool layout_is_joined(const struct archive *archive, const struct layout_folder *folder);

/* Whether what was taken as one project has the shape of a class, too. */
bool layout_may_be_class(const struct archive *archive, const struct layout_folder *folder);

/* A folder by its path, of which there is something in the archive. */
struct layout_folder layout_at(const struct archive *archive, const char *path, size_t len);

/* Finds the folder that holds the students' folders of what is known to be a class. Returns false
 * when there are none. */
bool layout_class(const struct archive *archive, struct layout_folder *shelf);

/* Finds the folder of tests beside the students' folders, or beside one that `shelf` lies in. */
bool layout_find_tests(const struct archive *archive, const struct layout_folder *shelf,
                       struct layout_folder *tests);

/* Whether Python files or configuration lie directly in a folder, or tests or src below it. */
bool layout_has_python(const struct archive *archive, const struct layout_folder *folder);

/* Decides which neighbours of a folder of code the project needs. */
struct layout_data {
    const struct archive *archive;
    struct layout_folder code;
    bool is_root;       /* it needs no neighbour */
    bool is_home;       /* its tests run in it wherever the root is (describe_home.py) */
    bool is_bare;       /* it has only Python files, so nothing else moves away from the root */
    bool is_partial;    /* `sources` has reached a limit */
    size_t asked;       /* names that were looked for in `sources` */
    struct buf sources; /* its Python files, read on demand */
};

/* `has_given_tests`: an instructor's tests are laid into the root and run there, so a folder with
 * settings stays the root. */
void layout_data_init(struct layout_data *self, const struct archive *archive,
                      const struct layout_folder *code, bool has_given_tests);
void layout_data_fini(struct layout_data *self);

/* Whether the project needs the neighbour: the code has its name in a path; it is a folder with a
 * name such as data, and the code is bare or a home; or it has the variables or services of a home.
 * Never if the folder of the code has something of that name itself. */
bool layout_data_has(struct layout_data *self, const struct layout_folder *neighbour);

/* Adds a student of the download's platform. Copies `facts`; `source_owned` may be NULL. */
void layout_download_add(struct layout_download *self, char *folder_owned, char *source_owned,
                         const struct student_facts *facts);

/* Whether a folder is an export of Gradescope. If so, the second function adds its students. */
bool layout_is_gradescope(const struct archive *archive, const struct layout_folder *folder);
void layout_read_gradescope(struct layout_download *self, const struct archive *archive,
                            const struct layout_folder *folder);

/* Adds the files and links of `what` that are not skipped. */
void layout_beside_add(struct layout_beside *self, const struct archive *archive,
                       const struct layout_folder *what);
void layout_beside_fini(struct layout_beside *self);

/* Drops the files beside the code that cannot be stored. The projects must be counted, and together
 * be within the limits. */
void layout_beside_admit(struct layout *self, const struct layout_spec *spec);

/* Counts what is kept and holds it against the limits; fails single projects, remarks on twins;
 * looks for the paths of `spec`. */
int layout_tally(struct layout *self, const struct archive *archive, const struct layout_spec *spec,
                 struct err *err) ERR_CHECKED;

#endif
