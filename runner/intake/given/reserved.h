/* reserved: protects .testmesh and .testmesh-formats, the folders at the top of an unpacked project
 * whose content the test harness trusts.
 *
 * When an instructor's tests are laid over a project, the student must not be able to fill these
 * folders. The file .testmesh/given lists the instructor's files, for
 * runner/harness/own_plugins.py. Each line is the hexadecimal hash of a path, so that the list does
 * not reveal hidden modules. */
#ifndef INTAKE_RESERVED_H
#define INTAKE_RESERVED_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/opt.h"

/* Deletes the reserved folders from the project's files in `root`, and appends a sentence to
 * `notes` for each that existed. Blocks. Errors: ERR_IO. */
int reserved_clear(const char *root, struct opt_list *notes, struct err *err) ERR_CHECKED;

/* Appends the line for a file of the instructor's, if it can be code, settings or requirements. */
void reserved_add_given(struct buf *lines, const char *path);

/* Replaces .testmesh by a folder with only the file "given", which gets `lines`. Blocks. Errors:
 * ERR_IO. */
int reserved_write_given(const char *root, const struct buf *lines, struct err *err) ERR_CHECKED;

#endif
