/* edit: turns uploaded changes to a listed tree into a patch. patch.h lists the errors. */
#ifndef INTAKE_EDIT_H
#define INTAKE_EDIT_H

#include "runner/intake/patch.h"

/* Says whether the changes may need a new link of spelling.h, which takes all Python files. */
bool edit_needs_content(const struct patched *earlier, const struct archive *sent,
                        const char *const *removed, size_t removed_count);

/* Fills an empty archive with entries that have `is_stored` and borrow their paths. */
void edit_list_stored(const struct patched *earlier, struct archive *out);

/* The new tree consists of the listed bundle `name` and the stored entries of `archive`. Replaces
 * that file with a patch to the base, or with a new base if the patch would not be small. */
int edit_finish(struct patched *earlier, const struct archive *archive, int dir_fd,
                const char *name, struct bundle_facts *out, struct err *err) ERR_CHECKED;

#endif
