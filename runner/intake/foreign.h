/* foreign: reads archives that are no zips, with libarchive: tar, alone or under gzip, bzip2, xz or
 * zstd, 7z and rar. It is shown strangers' bytes as they are, so it runs in a child that is locked
 * in (lockin.h), and what it says is checked as though a stranger had said it. */
#ifndef INTAKE_FOREIGN_H
#define INTAKE_FOREIGN_H

#include "runner/intake/source.h"

#include <stdbool.h>
#include <sys/types.h>

/* What an archive's first bytes say. */
enum foreign_guess { FOREIGN_UNKNOWN, FOREIGN_ZIP, FOREIGN_OTHER };

/* Errors: ERR_IO. */
int foreign_guess(const struct archive_source *source, enum foreign_guess *out,
                  struct err *err) ERR_CHECKED;

enum foreign_kind {
    FOREIGN_FILE,
    FOREIGN_FOLDER,
    FOREIGN_LINK,      /* `target` is what it says */
    FOREIGN_HARD_LINK, /* has the content of `target`, an earlier file */
    FOREIGN_DEVICE     /* or a pipe or a socket */
};

struct foreign_item {
    const char *name; /* any bytes; borrowed until the next item */
    const char *target;
    enum foreign_kind kind;
    uint64_t size_bytes; /* as declared, 0 where nothing is */
    bool executable;
    bool is_encrypted;
};

struct foreign;

/* To be called before the process is locked in: names come through its locale. */
void foreign_prepare(void);

/* Borrows `source` until foreign_close(). Returns owned. */
struct foreign *foreign_open(const struct archive_source *source);
void foreign_close(struct foreign *self);

/* Goes to the next item. Returns 1, 0 at the end, or: ERR_UNPROCESSABLE with archive-not-zip when
 * it is no archive, archive-encrypted or archive-bad-data; ERR_IO of the source. */
int foreign_next(struct foreign *self, struct foreign_item *out, struct err *err) ERR_CHECKED;

/* Reads the item's content on. Returns the bytes read, 0 at the end, or an error as above. */
ssize_t foreign_read(struct foreign *self, void *out, size_t size, struct err *err) ERR_CHECKED;

/* Leaves the item's content unread. Unlike foreign_next(), it gets past a block of a 7z that cannot
 * be decoded. The later items of this reader then have names, but foreign_read() fails. */
void foreign_skip(struct foreign *self);

#endif
