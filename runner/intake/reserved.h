/* reserved: the folders at the top of a tree whose content the harness trusts.
 *
 * Under an instructor's tests no upload may fill them. .testmesh/given tells the instructor's files
 * from the project's (runner/harness/own_plugins.py). Each of its lines is the hash of a path, in
 * hexadecimal, so that the file does not name hidden modules. */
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

/* Replaces .testmesh by a folder that has only the list. Blocks. Errors: ERR_IO. */
int reserved_write_given(const char *root, const struct buf *lines, struct err *err) ERR_CHECKED;

#endif
