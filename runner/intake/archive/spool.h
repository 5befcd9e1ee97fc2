/* spool: an unnamed temporary file for content unpacked from an upload. It is written by appending
 * and read at any offset, and disappears when it is closed. */
#ifndef INTAKE_SPOOL_H
#define INTAKE_SPOOL_H

#include "runner/intake/archive/source.h"

struct spool {
    int fd;                       /* if -1, writes are only counted */
    struct archive_source source; /* reads the bytes written so far */
};

/* Creates the file in the folder `dir_fd`. `self` must not move until spool_close(). Errors:
 * ERR_IO. */
int spool_open(struct spool *self, int dir_fd, struct err *err) ERR_CHECKED;
void spool_close(struct spool *self);

/* Appends bytes. Errors: ERR_UNAVAILABLE "disk-full", ERR_IO. */
int spool_write(struct spool *self, const void *bytes, size_t len, struct err *err) ERR_CHECKED;

/* Truncates the file to `size` bytes. Errors: ERR_IO. */
int spool_cut(struct spool *self, uint64_t size, struct err *err) ERR_CHECKED;

#endif
