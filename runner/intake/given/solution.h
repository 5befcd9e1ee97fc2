/* solution: takes the model solution that a testmesh.ini names out of the instructor's tests, and
 * makes a project of it.
 *
 * The key `solution` lists files and folders, separated by commas, relative to that file. Each is
 * at the top of the new project. A single folder that is no package is the project itself. */
#ifndef INTAKE_SOLUTION_H
#define INTAKE_SOLUTION_H

#include "runner/intake/bundle/bundle.h"
#include "runner/intake/given/given.h"

#define SOLUTION_FILE "solution.zst" /* the solution's bundle, written beside that of the tests */

/* `name` in the folder `dir_fd` is the bundle (compressed tar file) of the tests, and `facts`
 * describes it. If their settings name a solution, moves it into SOLUTION_FILE and updates the
 * bundle and `facts`. `facts->given->solution` then describes the solution, or why it is unusable.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_UNAVAILABLE. */
int solution_take_out(int dir_fd, const char *name, struct bundle_writer *writer,
                      struct bundle_facts *facts, struct err *err) ERR_CHECKED;

#endif
