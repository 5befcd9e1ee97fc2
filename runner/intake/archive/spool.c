/* An unnamed temporary file that is written by appending and read at any offset. */
#include "runner/intake/archive/spool.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>

static int read_at(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    const struct spool *self = arg;
    char *to = out;
    while (len > 0) {
        ssize_t got = pread(self->fd, to, len, (off_t)offset);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return err_set(err, ERR_IO, got ? "read what was unpacked: %m" : "it became shorter");
        to += got;
        offset += (uint64_t)got;
        len -= (size_t)got;
    }
    return 0;
}

int spool_open(struct spool *self, int dir_fd, struct err *err)
{
    static const char name[] = "unpacked.tmp"; /* used briefly if O_TMPFILE fails */
    *self = (struct spool){.fd = openat(dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
    if (self->fd < 0) {
        self->fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
        if (self->fd >= 0)
            unlinkat(dir_fd, name, 0);
    }
    self->source = (struct archive_source){read_at, self, 0};
    return self->fd < 0 ? err_set(err, ERR_IO, "make a file to unpack into: %m") : 0;
}

void spool_close(struct spool *self) { mem_close_at(&self->fd); }

int spool_write(struct spool *self, const void *bytes, size_t len, struct err *err)
{
    int rc = self->fd < 0 ? 0 : file_write_all(self->fd, bytes, len, err);
    if (rc && (errno == ENOSPC || errno == EDQUOT))
        return err_refuse(err, ERR_UNAVAILABLE, "disk-full", "there is no space for the upload");
    self->source.size += len;
    return rc;
}

int spool_cut(struct spool *self, uint64_t size, struct err *err)
{
    if (self->fd >= 0 &&
        (ftruncate(self->fd, (off_t)size) || lseek(self->fd, (off_t)size, SEEK_SET) < 0))
        return err_set(err, ERR_IO, "empty what was unpacked: %m");
    self->source.size = size;
    return 0;
}
