/* reserved: protects .testmesh and .testmesh-formats, the folders at the top of an unpacked project
 * whose content the test harness trusts.
 *
 * When an instructor's tests are laid over a project, the student must not be able to fill these
 * folders. The file .testmesh/given lists the instructor's files, for
 * runner/harness/own_plugins.py. Each line is the hexadecimal hash of a path, so that the list does
 * not reveal hidden modules. A student's list of packages that the instructor's has replaced is
 * kept as .testmesh/HASH.txt, for runner/describe/describe_given.py. */
#ifndef INTAKE_RESERVED_H
#define INTAKE_RESERVED_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/opt.h"

/* Deletes the reserved folders from the project's files in `root`, and appends a sentence to
 * `notes` for each that existed. Blocks. Errors: ERR_IO. */
int reserved_clear(const char *root, struct opt_list *notes, struct err *err) ERR_CHECKED;

/* The future content of .testmesh. Zero it before use. */
struct reserved {
    struct buf given;
    struct reserved_list *lists;
};

/* Records a file of the instructor's, if it can be code, settings or requirements. Call it before
 * the file is written to `path` below `root`; no folder of that path may be a link. Blocks. */
void reserved_add_given(struct reserved *self, const char *root, const char *path);

/* Replaces .testmesh by a folder with only the recorded files. Blocks. Errors: ERR_IO. */
int reserved_write(const struct reserved *self, const char *root, struct err *err) ERR_CHECKED;

void reserved_fini(struct reserved *self);

#endif
