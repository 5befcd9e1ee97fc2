/* changes: completes an incremental upload. The client sends only new and changed files and a list
 * of removed paths; the other entries come from the stored earlier version, the base. */
#ifndef INTAKE_CHANGES_H
#define INTAKE_CHANGES_H

#include "runner/intake/archive/archive.h"

/* Adds to `self`, the uploaded entries, each entry of `base` that is neither replaced nor in or
 * below a path of `removed`. Folders that are left empty are dropped. A removed path may be spelled
 * as in the earlier upload, or as in `base`. Paths are borrowed from `base`, which must outlive
 * `self`. */
void changes_apply(struct archive *self, const struct archive *base, const char *const *removed,
                   size_t removed_count);

#endif
