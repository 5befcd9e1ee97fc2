/* The entries of an archive while they are found, whatever kind of archive it is. */
#ifndef INTAKE_ARCHIVE_LIST_H
#define INTAKE_ARCHIVE_LIST_H

#include "runner/intake/name.h"

/* Makes room for so many more entries. */
void archive_reserve(struct archive *self, size_t count);

/* Adds an entry, for which there is room, under the place that its name gives it; a fault of the
 * name is the entry's. What lies in no folder is noted and left out, and so is the top folder
 * itself. A file whose name ends as a folder's is one. Errors: ERR_UNPROCESSABLE with
 * archive-too-large when the names take too much memory. */
int archive_add(struct archive *self, struct archive_entry entry, const uint8_t *raw, size_t len,
                const struct name_reading *how, struct err *err) ERR_CHECKED;

/* Returns a copy of a text that lives as long as the archive. */
const char *archive_keep(struct archive *self, const char *text);

/* The same for a fault with words of its own. Borrows `reason` for ever: a literal. */
const struct archive_fault *archive_keep_fault(struct archive *self, const char *reason,
                                               const char *why);

/* Puts the entries in tree order, each path once, without those whose path is empty. Two that
 * differ in the spelling of their accents keep it; of other twins one stays, as a fault. */
void archive_sort_unique(struct archive *self);

/* Refuses an archive of which nothing can be read: all of it has a password or an odd method, or no
 * name lies in it. */
int archive_check_readable(const struct archive *self, struct err *err) ERR_CHECKED;

#endif
