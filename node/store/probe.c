#include "node/store/probe.h"

#include "node/store/store_inner.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* For the folders and the runtime files that a start writes. It is far below the watermarks,
 * because only a node with a working store can delete evaluations. */
#define START_BYTES (UINT64_C(4) << 20)

/* Returns 0 or an errno. */
static int try_write(const char *dir, uint64_t bytes, bool must_sync)
{
    struct statvfs disk;
    owned_mem char *path = mem_printf("%s/.testmesh-probe-XXXXXX", dir);
    owned_fd int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return errno;
    (void)unlink(path);
    /* An allocation that cannot succeed would take the last blocks from other programs. */
    if (fstatvfs(fd, &disk) == 0 && disk.f_blocks > 0 &&
        (uint64_t)disk.f_bavail * disk.f_frsize < bytes)
        return ENOSPC;
    int code = posix_fallocate(fd, 0, (off_t)bytes);
    return code == 0 && must_sync && fsync(fd) != 0 ? errno : code;
}

bool probe_is_full(const char *dir)
{
    owned_mem char *copy = mem_strdup(dir);
    char *folder = copy;
    while (access(folder, F_OK) != 0 && errno == ENOENT && folder[0] && folder[1])
        folder = dirname(folder); /* ends at "/" or "." */
    int code = try_write(folder, START_BYTES, false);
    return code == ENOSPC || code == EDQUOT;
}

struct probe_job {
    struct disk_job job;
    uint64_t bytes;
    bool can_write;
    probe_done_fn *done;
    void *arg;
};

static void run_probe(struct disk_job *job, struct segments *log)
{
    struct probe_job *self = (struct probe_job *)job;
    self->can_write = try_write(log->log_dir, self->bytes, true) == 0;
}

static void done_probe(struct disk_job *job)
{
    owned_mem struct probe_job *self = (struct probe_job *)job;
    self->done(self->arg, self->can_write);
}

void probe_store(struct store *store, probe_done_fn *done, void *arg)
{
    struct probe_job *job = mem_new(sizeof *job);
    *job = (struct probe_job){.job = {.run = run_probe, .done = done_probe},
                              .bytes = START_BYTES + store->snapshot_bytes,
                              .done = done,
                              .arg = arg};
    disk_submit(store->disk, &job->job);
}
