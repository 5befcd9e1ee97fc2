/* archive_list: builds the list of an uploaded archive's entries, for the readers of all formats.
 *
 * A reader reserves space, adds the entries, and then sorts them. A bad entry does not fail the
 * archive: it carries a *fault*, which later fails only the project that contains it. */
#ifndef INTAKE_ARCHIVE_LIST_H
#define INTAKE_ARCHIVE_LIST_H

#include "runner/intake/archive/name.h"

/* Reserves space for `count` more entries. */
void archive_reserve(struct archive *self, size_t count);

/* Adds an entry, for which space must be reserved, under the path decoded from the name `raw`. An
 * invalid name becomes the entry's fault. An entry that cannot be assigned to any folder is left
 * out with a note, and the root folder is skipped. A name with a trailing slash makes a file a
 * folder. Errors: ERR_UNPROCESSABLE "archive-too-large" if the names need too much memory. */
int archive_add(struct archive *self, struct archive_entry entry, const uint8_t *raw, size_t len,
                const struct name_reading *how, struct err *err) ERR_CHECKED;

/* Returns a copy of a text that lives as long as the archive. */
const char *archive_keep(struct archive *self, const char *text);

/* Returns a fault that lives as long as the archive. Copies `why`; `reason` must be a literal. */
const struct archive_fault *archive_keep_fault(struct archive *self, const char *reason,
                                               const char *why);

/* Sorts the entries so that each folder directly precedes its content, and drops those with an
 * empty path. Names that differ only in Unicode normalisation get their original spellings back.
 * Other duplicates are merged into one entry, which has a fault unless all are folders. */
void archive_sort_unique(struct archive *self);

/* Returns ERR_UNPROCESSABLE if nothing can be read: all files are encrypted, all use an unsupported
 * compression method, or no entry has a usable name. */
int archive_check_readable(const struct archive *self, struct err *err) ERR_CHECKED;

#endif
