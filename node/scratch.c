/* scratch: a worker holds a flock() on a file in its folder. The kernel releases the lock when the
 * process dies, so a folder whose lock can be taken is abandoned and can be deleted. The
 * worker also locks the folder itself, which tells systemd-tmpfiles to spare all that is in it. */
#include "node/scratch.h"

#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX "testmesh-worker-"
/* The file is locked before it gets this name, so a new folder never looks abandoned. */
#define LOCK_FILE "SCRATCH"

static void remove_folder(const char *path)
{
    struct err err = ERR_INIT;
    if (file_remove_tree(path, &err))
        log_warn("scratch_not_removed", "%s", err.text);
}

static void remove_if_abandoned(const char *path)
{
    struct stat st;
    if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode) || st.st_uid != geteuid())
        return;
    owned_mem char *lock_path = mem_printf("%s/" LOCK_FILE, path);
    owned_fd int fd = open(lock_path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) != 0)
        return;
    log_info("scratch_abandoned", "path=%s deleting the folder of a killed worker", path);
    remove_folder(path);
}

static void remove_abandoned_folders(const char *parent)
{
    owned_dir DIR *dir = opendir(parent);
    for (const char *name; (name = dir_next_name(dir));) {
        if (!str_starts_with(name, PREFIX))
            continue;
        owned_mem char *path = mem_printf("%s/%s", parent, name);
        remove_if_abandoned(path);
    }
}

static int skip_file_sync(void *self, int fd)
{
    (void)self;
    (void)fd;
    return 0;
}

static int skip_folder_sync(void *self, const char *path)
{
    (void)self;
    (void)path;
    return 0;
}

int scratch_open(struct scratch *self, const char *parent, struct err *err)
{
    if (file_make_dirs(parent, 0755, err))
        return err->code;
    remove_abandoned_folders(parent);
    owned_mem char *path = mem_printf("%s/" PREFIX "XXXXXX", parent);
    if (!mkdtemp(path))
        return err_set(err, ERR_IO, "create a folder in %s: %m", parent);
    owned_mem char *lock_path = mem_printf("%s/" LOCK_FILE, path);
    owned_mem char *unlocked = mem_printf("%s.new", lock_path);
    *self = (struct scratch){.path = steal_ptr(&path), .ops = disk_ops_system};
    self->ops.sync = skip_file_sync;
    self->ops.sync_dir = self->ops.sync_all = skip_folder_sync;
    self->folder_lock = open(self->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (self->folder_lock < 0 || flock(self->folder_lock, LOCK_SH) != 0)
        log_warn("scratch_not_locked", "path=%s a cleaner of temporary files may delete it: %s",
                 self->path, strerror(errno));
    self->lock = open(unlocked, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (self->lock < 0 || flock(self->lock, LOCK_EX | LOCK_NB) != 0 ||
        rename(unlocked, lock_path) != 0)
        return err_set(err, ERR_IO, "lock %s: %m", lock_path);
    return 0;
}

void scratch_close(struct scratch *self)
{
    if (!self->path)
        return;
    remove_folder(self->path);
    mem_close_at(&self->lock);
    mem_close_at(&self->folder_lock);
    free(steal_ptr(&self->path));
}
