/* Blobs: files named by their content, written once and never changed. */
#include "node/store/blob_file.h"
#include "node/store/store_inner.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

char *store_blob_path_in(const char *dir, const struct hash *hash, const char *ext)
{
    char hex[HASH_HEX];
    assert(strlen(ext) <= STORE_EXT_MAX && !strchr(ext, '/'));
    hash_hex(hash, hex);
    return mem_printf("%s/blobs/%.2s/%s%s%s", dir, hex, hex, *ext ? "." : "", ext);
}

char *store_blob_path(const struct store *self, const struct hash *hash, const char *ext)
{
    return store_blob_path_in(self->dir, hash, ext);
}

bool store_has_blob(const struct store *self, const struct hash *hash, const char *ext)
{
    /* A start asks for every file several times, so the path is short and not allocated. */
    char path[sizeof "blobs/ab/" + HASH_HEX + STORE_EXT_MAX] = "blobs/ab/";
    char *name = hash_hex(hash, path + strlen(path));
    assert(strlen(ext) <= STORE_EXT_MAX);
    memcpy(name - strlen("ab/"), name, 2);
    name[HASH_HEX - 1] = *ext ? '.' : '\0';
    memcpy(name + HASH_HEX, ext, strlen(ext) + 1);
    return !store_is_going(self, hash) && faccessat(self->dir_fd, path, F_OK, 0) == 0;
}

int store_open_blob(const struct store *self, const struct hash *hash, const char *ext,
                    struct err *err)
{
    owned_mem char *path = store_blob_path(self, hash, ext);
    return blob_file_open(path, hash, BLOB_USE, err);
}

int store_inspect_blob(const struct store *self, const struct hash *hash, const char *ext,
                       struct err *err)
{
    owned_mem char *path = store_blob_path(self, hash, ext);
    return blob_file_open(path, hash, BLOB_INSPECT, err);
}

int store_read_blob(const struct store *self, const struct hash *hash, const char *ext, size_t max,
                    struct buf *out, struct err *err)
{
    struct stat st;
    owned_fd int fd = store_open_blob(self, hash, ext, err);
    if (fd < 0)
        return fd;
    if (fstat(fd, &st))
        return err_set(err, ERR_UNAVAILABLE, "measure a blob: %m");
    size_t len = (size_t)st.st_size;
    if (len > max)
        return err_set(err, ERR_TOO_LARGE, "a blob is larger than %zu bytes", max);
    if (read(fd, buf_reserve(out, len), len) != (ssize_t)len)
        return err_set(err, ERR_UNAVAILABLE, "a verified blob cannot be read");
    buf_added(out, len);
    return 0;
}

const char *store_tmp_dir(const struct store *self) { return self->tmp_dir; }

/* ---- what is in use ---------------------------------------------------------------------------
 */

void store_pin_blob(struct store *self, const struct hash *hash)
{
    for (size_t i = 0; i < self->pin_count; i++) {
        if (memcmp(&self->pins[i].hash, hash, sizeof *hash) == 0) {
            self->pins[i].count++;
            return;
        }
    }
    self->pins = mem_grow(self->pins, &self->pin_room, self->pin_count + 1, sizeof *self->pins);
    self->pins[self->pin_count++] = (struct pin){.hash = *hash, .count = 1};
}

void store_unpin_blob(struct store *self, const struct hash *hash)
{
    for (size_t i = 0; i < self->pin_count; i++) {
        if (memcmp(&self->pins[i].hash, hash, sizeof *hash) != 0)
            continue;
        if (--self->pins[i].count == 0)
            self->pins[i] = self->pins[--self->pin_count];
        return;
    }
    assert(false && "a blob is unpinned that was not pinned");
}

/* ---- temporary files ------------------------------------------------------------------------- */

struct remove_job {
    struct disk_job job;
    char *path;
};

static void run_remove(struct disk_job *job, struct segments *log)
{
    (void)log;
    struct remove_job *self = (struct remove_job *)job;
    (void)!file_remove_tree(self->path, &job->err);
}

static void done_remove(struct disk_job *job)
{
    struct remove_job *self = (struct remove_job *)job;
    if (job->err.code != ERR_NONE)
        log_warn("staging_not_removed", "%s", job->err.text);
    free(self->path);
    free(self);
}

void store_remove_tmp(struct store *self, const char *path)
{
    assert(strncmp(path, self->tmp_dir, strlen(self->tmp_dir)) == 0);
    struct remove_job *job = mem_new(sizeof *job);
    job->job.run = run_remove;
    job->job.done = done_remove;
    job->path = mem_strdup(path);
    disk_submit(self->disk, &job->job);
}
