/* cache_share: lets the cached folders of two versions of a project share files through hard links,
 * so that an edit costs little disk space and compilation.
 *
 * `tree` is the folder of the new version, `base` that of the earlier one, and `out` an empty
 * folder. A source file is *unchanged* if `tree` and `base` have the same inode at its path.
 *
 * No shared file is ever opened for writing: jobs get copies, and links are added to an output
 * folder only while no job uses it. Each folder stays complete when another is removed. A file that
 * cannot be linked is copied. The functions block, and follow no symbolic link. Errors: ERR_IO. */
#ifndef CACHE_CACHE_SHARE_H
#define CACHE_CACHE_SHARE_H

#include "proto/base/err.h"

/* Fills `out` with all of `tree`. */
int cache_share_all(const char *tree, const char *out, struct err *err) ERR_CHECKED;

/* Fills `out` with the byte code of the unchanged sources. `code` is the byte code of `base`. */
int cache_share_code(const char *tree, const char *base, const char *code, const char *out,
                     struct err *err) ERR_CHECKED;

/* Fills `out` with the files of `tree` that a job needs to compile the changed sources. */
int cache_share_changed(const char *tree, const char *base, const char *out,
                        struct err *err) ERR_CHECKED;

/* Replaces each file of `tree` by a link, if `base` has one with its path, mode, time and content.
 * `tree` stays whole after an error. */
int cache_share_equal(const char *tree, const char *base, struct err *err) ERR_CHECKED;

/* The main function of `testmesh --helper share code|changed|equal FOLDER…`. Prints "done" and
 * returns 0, or prints the error and returns 2. */
int helper_share_main(int argc, char **argv);

#endif
