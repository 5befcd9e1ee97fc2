/* extract_beside: unpacks a bundle that may have files outside of its project (bundle/beside.h).
 * The functions block, and have the errors of extract_bundle(). Descriptors are borrowed. */
#ifndef INTAKE_EXTRACT_BESIDE_H
#define INTAKE_EXTRACT_BESIDE_H

#include "runner/intake/extract.h"

/* Writes the project, and what the tests in `tests_fd` want of the rest (layout/wanted.h).
 * `tests_fd` is -1 for none. The tests themselves are not written. */
int extract_project(struct extract *self, int fd, const struct hash *want, int tests_fd,
                    struct err *err) ERR_CHECKED;

/* Writes all files at their paths in the submission. */
int extract_submission(struct extract *self, int fd, const struct hash *want,
                       struct err *err) ERR_CHECKED;

#endif
