/* foreign: reads uploaded archives other than zips with libarchive: tar (plain, gzip, bzip2, xz or
 * zstd), 7z and rar.
 *
 * The library parses untrusted bytes that nothing has checked. It therefore runs in a confined
 * child process (lockin.h), and its results are treated as untrusted too. */
#ifndef INTAKE_FOREIGN_H
#define INTAKE_FOREIGN_H

#include "runner/intake/archive/source.h"

#include <sys/types.h>

/* The format of an archive, as far as its magic number shows it. */
enum foreign_guess { FOREIGN_UNKNOWN, FOREIGN_ZIP, FOREIGN_OTHER };

/* Guesses the format from the first bytes of `source`. Errors: ERR_IO. */
int foreign_guess(const struct archive_source *source, enum foreign_guess *out,
                  struct err *err) ERR_CHECKED;

enum foreign_kind {
    FOREIGN_FILE,
    FOREIGN_FOLDER,
    FOREIGN_LINK,      /* a symbolic link to `target` */
    FOREIGN_HARD_LINK, /* has the content of `target`, an earlier file */
    FOREIGN_DEVICE     /* or a pipe or a socket */
};

struct foreign_item {
    const char *name; /* any bytes; borrowed until the next item */
    const char *target;
    enum foreign_kind kind;
    uint64_t size_bytes; /* as the header declares it; 0 if it does not */
    bool executable;
    bool is_encrypted;
};

struct foreign;

/* Loads the UTF-8 locale through which libarchive converts names. Call it before the process is
 * confined. */
void foreign_prepare(void);

/* Borrows `source` until foreign_close(). Returns owned. */
struct foreign *foreign_open(const struct archive_source *source);
void foreign_close(struct foreign *self);

/* Advances to the next item. Returns 1, 0 at the end, or an error: ERR_UNPROCESSABLE with the
 * reason "archive-not-zip" (no archive at all), "archive-encrypted" or "archive-bad-data"; ERR_IO
 * if the source cannot be read. */
int foreign_next(struct foreign *self, struct foreign_item *out, struct err *err) ERR_CHECKED;

/* Reads more of the current item. Returns the number of bytes, 0 at its end, or an error of
 * foreign_next(). */
ssize_t foreign_read(struct foreign *self, void *out, size_t size, struct err *err) ERR_CHECKED;

/* Leaves the item's content unread. Unlike foreign_next(), it gets past a block of a 7z that cannot
 * be decoded. The later items of this reader then have names, but foreign_read() fails. */
void foreign_skip(struct foreign *self);

#endif
