/* layout: which projects a walked archive holds, and what of it is left out.
 *
 * People zip in many ways: the content of one project, one folder, a folder of many, many side by
 * side. A folder is one project when it holds settings, requirements, tests (or a folder of tests
 * or src with Python in it), or Python files while fewer than two of its folders are projects by
 * themselves; when only one of its folders has Python; and when they import one another by name,
 * are code and its tests, or are called as parts of one program are. Else each of several folders
 * is a project, with or without Python in it: a class. What shapes cannot tell apart, spec.layout
 * can, and a remark says so.
 *
 * A project's root is where its code is: within its folder the only one with Python is looked into,
 * unless it is a package, which is imported by its name, or its data lies beside it. What does not
 * belong to a project (__MACOSX, .git, virtual environments, caches) is skipped and named. Other
 * files beside the code are stored with the project, but are no part of it.
 */
#ifndef INTAKE_LAYOUT_H
#define INTAKE_LAYOUT_H

#include "proto/base/json.h"
#include "proto/base/message.h"
#include "proto/base/student_facts.h"
#include "runner/intake/archive/archive.h"
#include "runner/intake/layout/documents.h"
#include "runner/intake/layout/layout_platform.h"

#define LAYOUT_PROJECTS_MAX 4000 /* beside the instructor's tests */
#define LAYOUT_NAME_MAX     100
#define LAYOUT_NOTES_MAX    200 /* rows of each list; the rest is only counted */
#define LAYOUT_LEFT_OUT_MAX 400 /* bytes of names for each project; the rest is only counted */


struct layout_note {
    char *path;
    char *why;
    enum message message;
};

struct layout_notes {
    struct layout_note *rows;
    size_t count; /* at most LAYOUT_NOTES_MAX */
    size_t capacity;
    size_t more; /* rows that did not fit */
};

/* The files of a submission that are no part of its project (bundle/beside.h). */
struct layout_beside {
    struct archive_entry *entries; /* copies, in tree order; the skipped ones cannot be stored */
    size_t count, capacity;
    size_t strip;       /* the length of the student's folder in each path, with its slash */
    bool keeps_folder;  /* as in layout_spec */
    struct buf dropped; /* the names of the skipped entries */
    size_t more;        /* names that did not fit */
    char *why;          /* the first skipped entry, with the cause; or NULL */
};

struct layout_project {
    char *name;   /* safe in paths and URLs, unique here without regard to case; UTF-8 */
    char *folder; /* where its root is in the archive, "" for the top */
    size_t first; /* its entries: archive->entries[first .. end-1] that are not skipped */
    size_t end;
    size_t strip;        /* bytes to drop from the front of each path */
    uint64_t entry_count; /* kept, with folders */
    uint32_t file_count; /* kept files and links, folders not counted */
    uint32_t python_count; /* of them Python files */
    uint32_t test_count;   /* of those, named like test modules */
    struct documents documents;
    uint64_t size_bytes; /* declared, kept */
    char *failure;       /* why it cannot run although the others can; NULL for none */
    const char *reason;  /* static, kebab-case; set with `failure` */
    char *source;        /* what a course platform called it: "Ana_41234_…"; NULL for none */
    struct layout_beside beside;
    /* The files beside its code that cannot be stored, for people: "a.mp4, b.mp4 and 3 more". Paths
     * start at the student's folder. NULL for none. */
    char *left_out;
    bool has_autograder; /* a file is named like Gradescope's script */
    bool is_tests;       /* the instructor's, of a class: the last one, and no project */
    struct student_facts student; /* its texts are owned */
};

struct layout {
    struct layout_project *projects;
    size_t project_count;
    bool has_tests; /* one of them is the instructor's tests */
    size_t project_capacity;
    json_t *names;               /* of the projects, for layout_name_take() */
    struct layout_notes ignored; /* one row a skipped folder or file */
    struct layout_notes remarks; /* kept, but worth a word: twins, renamed projects */
    uint32_t paths_found;        /* a bit for each of spec.paths that is in any project */
};

/* A student's folder, and what the platform called the first file or folder in it. */
struct layout_student {
    char *folder;
    char *source;               /* or NULL */
    struct student_facts facts; /* its texts are owned */
};

/* What a course platform's download of all submissions was before its names were undone. */
struct layout_download {
    enum platform platform; /* PLATFORM_NONE: the upload is no such download */
    char *folder;           /* that the students' folders lie in, "" for the top */
    struct layout_notes left_out;
    struct layout_student *students; /* in byte order of their folders */
    size_t student_count;
    size_t student_capacity;
};

/* Gives what belongs to one student a folder of their name, and files their own names again, where
 * the names in the archive are a course platform's: "silvaana_10231_884411_calc.py" becomes
 * "silvaana/calc.py". Of several attempts the last one stays. An export of Gradescope keeps its
 * names, and its list of students is read. `is_class`: the upload is known to be
 * a class, so fewer such names will do. Returns whether it was one; `self` is to be ended by
 * layout_download_fini() in any case. */
bool layout_undo_download(struct layout_download *self, struct archive *archive, bool is_class);
void layout_download_fini(struct layout_download *self);

/* Returns the student of a folder, borrowed; NULL where it is no such folder. */
const struct layout_student *layout_download_student(const struct layout_download *self,
                                                     const char *folder, size_t len);

#define INTAKE_PATHS_MAX 32

/* What the folders of an upload are. */
enum intake_layout {
    INTAKE_LAYOUT_AUTO,  /* judged by what is in them */
    INTAKE_LAYOUT_ONE,   /* parts of one project */
    INTAKE_LAYOUT_CLASS, /* a project each, the instructor's tests apart */
    INTAKE_LAYOUT_WHOLE, /* one project, whose top is that of the archive */
};

struct layout_spec {
    const char *name; /* for a project at the top of the archive; NULL for "project" */
    enum intake_layout layout;
    bool has_tests; /* the instructor's tests came apart: a folder of them is left out */
    /* The key `folder` of the instructor's tests, or NULL. Nothing beside that folder, or else
     * beside the code, is left out. */
    const char *folder;
    bool keeps_folder; /* the folders around the code are stored even if they hold nothing else */
    bool needs_all;    /* files beside the code that exceed a limit fail the project */
    bool overlay;   /* one tree to lay over others: no search for projects */
    const struct layout_download *download; /* borrowed; NULL for none */
    bool whole; /* one project, and its top is the archive's: a repository */
    bool is_exact; /* as in intake_spec */
    const char *paths[INTAKE_PATHS_MAX]; /* of intake_spec; borrowed */
    size_t path_count;
    struct archive_limits limits;
};

/* Fills `self` and marks the archive's skipped entries. Borrows `archive` for the call. On failure
 * `self` is still to be ended by layout_fini(). Errors: ERR_UNPROCESSABLE with archive-empty,
 * archive-too-large, archive-too-many-projects, and of a single project with its own reason. */
int layout_find(struct layout *self, struct archive *archive, const struct layout_spec *spec,
                struct err *err) ERR_CHECKED;

void layout_fini(struct layout *self);

/* Leaves out one of `self->entries`. `why` follows its name in a message, and is copied. */
void layout_beside_drop(struct layout_beside *self, struct archive_entry *entry, const char *why);

/* Returns the bytes to drop from the front of each path of the stored submission. Folders that only
 * wrap it are dropped, unless `keeps_folder` is set. */
size_t layout_beside_top(const struct layout_project *project);

/* Call it once the project is written. Adds the stored files beside it to its counts, and names the
 * others in `left_out` and in a remark. */
void layout_beside_finish(struct layout *self, struct layout_project *project);

/* Adds a row, copying `len` bytes of `path` and `why`; counts it only where the list is full. */
void layout_note_add(struct layout_notes *notes, const char *path, size_t len, const char *why);
void layout_note_add_as(struct layout_notes *notes, const char *path, size_t len, const char *why,
                        enum message message);
void layout_notes_fini(struct layout_notes *self);

/* Refuses an upload of one project that failed by the archive's fault: ERR_UNPROCESSABLE with that
 * project's reason. */
int layout_refuse_single(const struct layout *self, struct err *err) ERR_CHECKED;

/* Marks a project as failed; the first reason stays. Takes `failure_owned`. */
void layout_project_fail(struct layout_project *project, const char *reason, char *failure_owned);

/* Whether a symbolic link at `path` (inside its project) stays there. Only targets that climb first
 * and descend then are judged to stay: for those no other link of the tree can change the answer.
 */
bool layout_link_stays(const char *path, const char *target);

/* Writes "clean-2" and so on: the name of a project whose own is taken. */
void layout_name_number(const char *clean, unsigned number, char out[LAYOUT_NAME_MAX + 1]);

/* Returns owned: the cleaned name, with a number behind it if `taken` has that name in any letter
 * case. Adds the result to `taken`, a JSON object that starts empty. */
char *layout_name_take(json_t *taken, const char *raw);

/* Writes what a project may be called, at most LAYOUT_NAME_MAX bytes and a zero. Never empty. */
void layout_name_clean(const char *raw, char out[LAYOUT_NAME_MAX + 1]);

#endif
