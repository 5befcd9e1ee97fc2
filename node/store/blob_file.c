#include "node/store/blob_file.h"

#include "node/store/disk_ops.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define PIECE_BYTES 65536

/* Only BLOB_USE should update the access time, which delays eviction. O_NOATIME fails for another
 * user's file, which is then opened normally. */
static int open_blob(const char *path, enum blob_access access)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    int fd = open(path, access != BLOB_USE ? flags | O_NOATIME : flags);
    return fd < 0 && errno == EPERM ? open(path, flags) : fd;
}

int blob_file_open(const char *path, const struct hash *hash, enum blob_access access,
                   struct err *err)
{
    owned_fd int fd = open_blob(path, access);
    if (fd < 0)
        return disk_fail_to_read(path, err);
    struct hash_state state;
    struct hash found;
    char piece[PIECE_BYTES];
    ssize_t got;
    hash_init(&state);
    for (off_t at = 0; (got = TEMP_FAILURE_RETRY(pread(fd, piece, sizeof piece, at))) > 0;
         at += got)
        hash_update(&state, piece, (size_t)got);
    if (got < 0)
        return disk_fail_to_read(path, err);
    hash_final(&state, &found);
    if (memcmp(&found, hash, sizeof found) != 0)
        return err_set(err, ERR_CORRUPT, "%s does not match its hash", path);
    return steal_fd(&fd);
}
