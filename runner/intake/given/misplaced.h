/* misplaced: finds a sign that an instructor's files were written for another place in the project.
 * The sign is a data file that Python source names by a path which lacks the file's outer folders:
 *
 * - "inputs/a.txt" for the instructor's tests/inputs/a.txt, in tests that do not look for their own
 *   folder, or in the project's code;
 * - parent / "assets" / "a.txt" for the project's lab/assets/a.txt, in tests that do look for their
 *   own folder, and lie outside of lab/.
 *
 * Source text proves nothing, so node/score/doubts_misplaced.c also asks the results. No I/O. */
#ifndef INTAKE_MISPLACED_H
#define INTAKE_MISPLACED_H

#include "proto/base/json.h"

#define MISPLACED_SOURCE_MAX ((size_t)256 << 10) /* bytes of a file that are worth passing */

/* What is known about the files of a project, or about the instructor's. It starts zeroed. */
struct misplaced_files {
    json_t *paths; /* true for each data file; false for other files, and for folders */
    json_t *names; /* for each part of a path in a string of the sources, how it is used */
    bool finds_own_folder;
    bool changes_folder;
};

/* Adds a file. `source` is the text of a Python file, and is ignored for others. Keeps neither. */
void misplaced_add(struct misplaced_files *self, const char *path, const char *source);
void misplaced_fini(struct misplaced_files *self);

/* If there is a sign, writes the first one into the open JSON object: "misplaced" is a clause, and
 * "remedy" is a sentence. */
void misplaced_write(struct json_out *json, const struct misplaced_files *project,
                     const struct misplaced_files *tests);

#endif
