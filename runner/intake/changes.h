/* changes: a tree of which only what changed was sent. Together with its earlier state, a bundle,
 * it is what the whole tree would have been. */
#ifndef INTAKE_CHANGES_H
#define INTAKE_CHANGES_H

#include "runner/intake/archive.h"

/* Adds to `self`, the files that are new or changed, those of `base` that they do not replace and
 * that are in none of `removed`, which are files or folders. Folders in which nothing is left go.
 * A removed path may be spelled as in the earlier upload, or as in `base`.
 * Paths are borrowed from `base`, which has to live as long. */
void changes_apply(struct archive *self, const struct archive *base, const char *const *removed,
                   size_t removed_count);

#endif
