/* clashes: finds the files of a project that the instructor's files replace or shadow when they are
 * laid over it. The result is used to warn that the tests may not have run the student's code.
 *
 * A file replaces one at the same path. A Python file shadows one with the same import name
 * anywhere in the project, because the folders of the tests come first on Python's path. Files that
 * are equal apart from line ends do not clash; nor do test modules, settings and starter files. */
#ifndef INTAKE_CLASHES_H
#define INTAKE_CLASHES_H

#include "proto/base/json.h"
#include "runner/intake/given/placement.h"

#define CLASHES_MAX 128 /* the most files that are reported; Python files come first */

/* Compares the bundles (compressed tar files) of the project and of the tests. Writes those of
 * these fields that apply into the open JSON object:
 *
 *     replacing   the paths of the instructor's files that clash
 *     replaced    for each that is imported in place of a project's module, that module's digest
 *     copies      for each, the digest of the project's file
 *     unchanged   the paths of the instructor's files that would clash if they were not equal
 *     lost_tests  the project's test folder, if the instructor's namesake lacks some of its content
 *     misplaced, remedy  see misplaced.h
 *
 * The descriptors are borrowed; `placement` may be NULL. Errors: ERR_CORRUPT, ERR_IO. */
int clashes_write(struct json_out *json, int project_fd, int tests_fd,
                  const struct placement *placement, struct err *err) ERR_CHECKED;

#endif
