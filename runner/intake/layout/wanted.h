/* wanted: decides which parts of a submission an instructor's tests get in addition to the project
 * (bundle/beside.h). That is decided when the project is unpacked, so corrected tests can name
 * other files. No I/O.
 *
 * Tests name a file or folder if their text uses its name like a path: with an extension, next to
 * a slash, or as a string in a line that handles paths. In a shell script any word counts. Other
 * strings do not, or a student could find the answers of hidden tests by sending files with guessed
 * names.
 *
 * A file that the tests make, remove, expect to be absent or bring along is not wanted. The
 * student's copy is then left over from a trial, and would change the result. */
#ifndef INTAKE_WANTED_H
#define INTAKE_WANTED_H

#include "proto/base/json.h"

#define WANTED_AUTOGRADER "run_autograder"

/* Starts zeroed. */
struct wanted {
    json_t *names;      /* for each name in the submission, whether the tests have it */
    json_t *unwanted;   /* the names of the files that the tests make or have */
    json_t *folders;    /* the names of the instructor's own folders */
    json_t *expected;   /* the names that follow "submission/" */
    bool is_autograder; /* the tests have Gradescope's script */
    bool takes_any;     /* they look into any folder of the submission */
    bool flattens;      /* they search the submission, or copy all of it without its folders */
};

void wanted_fini(struct wanted *self);

/* First, call this with the project's folder and with each file outside of the project. */
void wanted_offer(struct wanted *self, const char *path);

/* Then call this for each of the instructor's files. `text` may be a part of the file, or "". */
void wanted_read(struct wanted *self, const char *path, const char *text);

/* Whether the functions below can return a path. */
bool wanted_has_any(const struct wanted *self);

/* Both take the project's folder and a path in the submission. They return the end of `path` that
 * becomes its path in the project, or NULL if the tests do not get it that way.
 *
 * wanted_beside() is for a file outside of the project, which moves as if it lay next to the code.
 * wanted_in_folder() is for any item, which an autograder finds in the folder that it expects. */
const char *wanted_beside(const struct wanted *self, const char *root, const char *path);
const char *wanted_in_folder(const struct wanted *self, const char *root, const char *path);

#endif
