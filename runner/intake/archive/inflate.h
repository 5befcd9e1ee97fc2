/* inflate: reads the content of entries that the walk has accepted, with libzip
 * and deflate64.h.
 *
 * libzip is not shown the stranger's central directory but one that is written here from the walked
 * entries: it can see no entry, name or size that was not checked, and its memory follows one
 * project and not the archive. Bytes are counted again as they come. */
#ifndef INTAKE_INFLATE_H
#define INTAKE_INFLATE_H

#include "runner/intake/archive/archive.h"

#include <sys/types.h>

#define INFLATE_ENTRIES_MAX 60000u
#define INFLATE_SIZE_MAX    (UINT64_C(4000) << 20) /* of an archive: no Zip64 is written here */

struct inflate;

/* Where the content of an archive's entries lies. */
struct inflate_sources {
    const struct archive_source *packed;   /* the zip */
    const struct archive_source *unpacked; /* NULL where no entry is */
};

/* Opens the entries [first, end) of an archive that are kept files and links without a fault.
 * Borrows the archive and what `from` points at until inflate_free(). Returns owned, NULL with
 * ERR_INTERNAL when libzip will not. */
struct inflate *inflate_new(const struct archive *archive, size_t first, size_t end,
                            struct inflate_sources from, struct err *err);

void inflate_free(struct inflate *self);

/* Goes to the next kept file or link, in the archive's order. The one before it must have been read
 * to its end. */
int inflate_next(struct inflate *self, const struct archive_entry *entry,
                 struct err *err) ERR_CHECKED;

/* Reads on. Returns the bytes read, 0 at the end, where the checksum and the size have been held
 * against what was declared. Errors: ERR_UNPROCESSABLE with archive-bad-crc, archive-size-lie or
 * archive-bad-data; ERR_IO. */
ssize_t inflate_read(struct inflate *self, void *out, size_t size, struct err *err) ERR_CHECKED;

/* Reads the beginning of one kept file up to a zero byte; returns how many bytes, 0 where it cannot
 * be read. For archive->peek. */
size_t inflate_peek(const struct archive *archive, const struct archive_entry *entry,
                    struct inflate_sources from, char *out, size_t size);

/* What an error that said ERR_UNPROCESSABLE was, as the entry's fault. */
const struct archive_fault *inflate_fault(const struct inflate *self);

#endif
