/* clashes: which files of a project the instructor's files replace or shadow.
 *
 * A file replaces one at the same path. A Python file shadows one that has the same name for an
 * import, wherever in the project that lies, because the folders of the tests come first on
 * Python's path. Equal content, line ends apart, is no clash; nor are test modules, settings
 * and starter files. */
#ifndef INTAKE_CLASHES_H
#define INTAKE_CLASHES_H

#include "proto/base/json.h"
#include "runner/intake/placement.h"

#define CLASHES_MAX 128 /* files that are named; Python files come first */

/* Compares two bundles, and writes into the JSON object at hand, each only if there is any:
 * "replacing", the paths of the instructor's files that clash; "replaced", which maps each of them
 * that the tests import in place of a module of the project to a digest of that module; and
 * "lost_tests", the project's folder of tests, if the instructor has one of that name which lacks
 * some of its content. The descriptors are borrowed; `placement` may be NULL. Errors: ERR_CORRUPT,
 * ERR_IO. */
int clashes_write(struct json_out *json, int project_fd, int tests_fd,
                  const struct placement *placement, struct err *err) ERR_CHECKED;

#endif
