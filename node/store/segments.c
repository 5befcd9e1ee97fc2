#include "node/store/segments.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct extent segments_extent(const char *dir)
{
    owned_mem char *path = mem_printf("%s/" EXTENT_FILE, dir);
    owned_buf text = BUF_INIT;
    (void)!file_read(path, EXTENT_BYTES, &text, NULL);
    return extent_decode(text.data, text.len);
}

/* After a failure the file only lags. */
static void write_extent(const struct segments *self)
{
    owned_buf line = BUF_INIT;
    extent_encode(&self->extent, &line);
    (void)!pwrite(self->extent_fd, line.data, line.len, 0);
}

static void rotate(struct segments *self)
{
    if (self->fd >= 0)
        (void)self->ops->close(self->ops->self, self->fd); /* every byte was synced */
    self->fd = -1;
    self->size = 0;
}

void segments_init(struct segments *self, const struct disk_ops *ops, const char *dir,
                   uint64_t number, uint64_t segment_bytes)
{
    owned_mem char *extent = mem_printf("%s/" EXTENT_FILE, dir);
    *self = (struct segments){.ops = ops,
                              .log_dir = mem_printf("%s/log", dir),
                              .snap_dir = mem_printf("%s/snap", dir),
                              .number = number,
                              .fd = -1,
                              .segment_bytes = segment_bytes,
                              .extent = segments_extent(dir),
                              .extent_fd = open(extent, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600),
                              .why = ERR_INIT};
}

void segments_fini(struct segments *self)
{
    rotate(self);
    mem_close_at(&self->extent_fd);
    free(self->log_dir);
    free(self->snap_dir);
}

uint64_t segments_number_of(const char *name)
{
    uint64_t number = 0;
    size_t digits = strspn(name, "0123456789");
    if (digits < 6 || digits > 15 || strcmp(name + digits, ".jsonl") != 0)
        return 0;
    for (size_t i = 0; i < digits; i++)
        number = number * 10 + (uint64_t)(name[i] - '0');
    return number;
}

char *segments_path(const char *dir, uint64_t number)
{
    return mem_printf("%s/%06" PRIu64 ".jsonl", dir, number);
}

/* The extent may lag, so its snapshot is never replaced by a shorter one of the same number. An
 * empty segment takes the next one. */
uint64_t segments_close(struct segments *self)
{
    if (self->number == self->extent.snapshot.number)
        (void)!segments_append(self, "", 0, NULL);
    rotate(self);
    return self->number;
}

static int begin_segment(struct segments *self, struct err *err)
{
    const struct disk_ops *ops = self->ops;
    owned_mem char *path = segments_path(self->log_dir, self->number + 1);
    self->number++;
    self->fd = ops->open(ops->self, path, O_WRONLY | O_CREAT | O_EXCL | O_APPEND, 0600);
    if (self->fd < 0)
        return err_set(err, ERR_UNAVAILABLE, "create %s: %m", path);
    return disk_sync_parent(ops, path, err);
}

static int append(struct segments *self, const void *bytes, size_t len, struct err *err)
{
    if (self->fd >= 0 && self->size > 0 && self->size + len > self->segment_bytes)
        rotate(self);
    if (self->fd < 0 && begin_segment(self, err))
        return err->code;
    if (disk_write(self->ops, self->fd, bytes, len, err))
        return err->code;
    if (self->ops->sync(self->ops->self, self->fd))
        return err_set(err, ERR_UNAVAILABLE, "sync: %m");
    self->size += len;
    self->extent.segment = (struct extent_file){self->number, self->size};
    write_extent(self);
    return 0;
}

int segments_append(struct segments *self, const void *bytes, size_t len, struct err *err)
{
    if (!self->failed) {
        if (append(self, bytes, len, &self->why) == 0)
            return 0;
        self->failed = true;
        err_wrap(&self->why, "the log failed");
    }
    return err_set(err, ERR_UNAVAILABLE, "%s", self->why.text);
}

static void drop(struct segments *self, const char *dir, uint64_t up_to, uint64_t but)
{
    DIR *folder = opendir(dir);
    const struct dirent *entry;
    while (folder && (entry = readdir(folder)) != NULL) {
        uint64_t number = segments_number_of(entry->d_name);
        if (number == 0 || number > up_to || number == but)
            continue;
        owned_mem char *path = mem_printf("%s/%s", dir, entry->d_name);
        (void)self->ops->unlink(self->ops->self, path); /* one that stays is only read again */
    }
    if (folder)
        closedir(folder);
}

/* What only the log vouched for is to be on the disk by itself. A sync that failed once is not
 * asked again: the next one would not know of the pages that were lost. */
static int sync_blobs(struct segments *self, struct err *err)
{
    if (!self->has_blobs)
        return 0;
    if (self->is_lossy || self->ops->sync_all(self->ops->self, self->log_dir)) {
        self->is_lossy = true;
        return err_set(err, ERR_UNAVAILABLE, "sync the file system of %s: %m", self->log_dir);
    }
    self->has_blobs = false;
    return 0;
}

int segments_snapshot(struct segments *self, uint64_t number, const void *bytes, size_t len,
                      struct err *err)
{
    owned_mem char *path = segments_path(self->snap_dir, number);
    owned_mem char *tmp = mem_printf("%s/snap.tmp", self->snap_dir);
    if (sync_blobs(self, err) || disk_place_file(self->ops, tmp, path, bytes, len, err))
        return err_wrap(err, "snapshot");
    self->extent.snapshot = (struct extent_file){number, len};
    write_extent(self);
    drop(self, self->log_dir, number, 0);
    drop(self, self->snap_dir, number, number);
    return 0;
}

static bool has_snapshot_from(const char *dir, uint64_t number)
{
    owned_mem char *path = mem_printf("%s/snap", dir);
    DIR *folder = opendir(path);
    bool is_found = false;
    for (const struct dirent *at; folder && !is_found && (at = readdir(folder)) != NULL;)
        is_found = segments_number_of(at->d_name) >= number;
    if (folder)
        closedir(folder);
    return is_found;
}

/* A snapshot is in place before the files that it replaces go, so it is looked for last. */
void segments_find_gaps(const char *dir, segments_gap_fn *fn, void *arg)
{
    const struct extent extent = segments_extent(dir);
    uint64_t first = extent.snapshot.number;
    for (uint64_t number = first; number == first || number <= extent.segment.number; number++) {
        bool is_snapshot = number == first;
        const struct extent_file *end = is_snapshot ? &extent.snapshot : &extent.segment;
        uint64_t least = number == end->number ? end->bytes : 0;
        owned_mem char *file = segments_path(is_snapshot ? "snap" : "log", number);
        owned_mem char *path = mem_printf("%s/%s", dir, file);
        struct stat st;
        bool is_short = stat(path, &st) ? least > 0 || number != end->number : (uint64_t)st.st_size < least;
        if (is_short && !has_snapshot_from(dir, number + is_snapshot))
            fn(arg, file);
    }
}
