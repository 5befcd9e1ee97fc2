/* edit: stores an incremental upload as a patch, without reading the unchanged files.
 *
 * `earlier` is the project's previous version: a base bundle (compressed tar file) and perhaps a
 * patch, each with a listing of its paths and hashes. */
#ifndef INTAKE_EDIT_H
#define INTAKE_EDIT_H

#include "runner/intake/bundle/patch.h"

/* Whether the unchanged files must be read after all. A new or removed non-ASCII name may need an
 * alias link (spelling.h), and deciding that requires searching all Python files. */
bool edit_needs_content(const struct patched *earlier, const struct archive *sent,
                        const char *const *removed, size_t removed_count);

/* Fills the empty `out` with an entry for each path of `earlier`. The entries are marked
 * `is_stored` and borrow their paths. */
void edit_list_stored(const struct patched *earlier, struct archive *out);

/* The new version consists of the uploaded files in the bundle `name` in `dir_fd`, and the stored
 * entries of `archive`. Replaces that bundle with a patch to the base, or with a new base if the
 * patch would not be small. Errors: those of patched_write(). */
int edit_finish(struct patched *earlier, const struct archive *archive, int dir_fd,
                const char *name, struct bundle_facts *out, struct err *err) ERR_CHECKED;

#endif
