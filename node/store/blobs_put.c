/* Adds blobs (files named by their hash) to the store, from memory or by adopting a temporary file.
 * The store's disk thread does the writing.
 *
 * A large blob is synced by itself. A small one is also written to the write-ahead log, and shares
 * one sync with all records written at the same time; its file is synced when the log is compacted.
 * Each new blob is listed as `unnamed`, which protects it from eviction until a document refers to
 * it. */
#include "node/store/blob_file.h"
#include "node/store/store_inner.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* Beyond this size, writing a blob twice costs more than two syncs. */
#define LOGGED_MAX_BYTES (64u << 10)

struct blob_job {
    struct disk_job job;
    struct store *store;
    struct hash hash;
    char *path;
    char *from; /* the temporary file to write, or to adopt; it is renamed to `path` */
    bool adopt;
    struct buf bytes;
    bool is_in_log;
    struct err existing_err; /* why the file at `path` could not be kept */
    store_blob_fn *done;
    void *arg;
};

static bool is_sound(const char *path, const struct hash *hash, struct err *err)
{
    owned_fd int fd = blob_file_open(path, hash, BLOB_INSPECT, err);
    return fd >= 0;
}

/* ---- blobs that are synced individually ------------------------------------------------------ */

static int sync_file(const struct disk_ops *ops, const char *path, struct err *err)
{
    int fd = ops->open(ops->self, path, O_RDONLY | O_NOFOLLOW, 0);
    if (fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", path);
    int rc = ops->sync(ops->self, fd) ? err_set(err, ERR_UNAVAILABLE, "sync %s: %m", path) : 0;
    (void)ops->close(ops->self, fd);
    return rc;
}

/* Marks the existing file as just used, so that it is not evicted or collected soon. */
static void touch_blob(const struct blob_job *self)
{
    (void)utimensat(AT_FDCWD, self->path, NULL, 0);
}

static void run_synced(struct disk_job *job, struct segments *log)
{
    struct blob_job *self = (struct blob_job *)job;
    const struct disk_ops *ops = log->ops;
    if (is_sound(self->path, &self->hash, &self->existing_err)) {
        touch_blob(self);
        /* The file exists, but its directory entry may not be durable yet. */
        if (disk_sync_parent(ops, self->path, &job->err) == 0 && self->adopt)
            (void)ops->unlink(ops->self, self->from);
    } else if (!self->adopt) {
        (void)!disk_place_file(ops, self->from, self->path, self->bytes.data, self->bytes.len,
                               &job->err);
    } else if (sync_file(ops, self->from, &job->err) == 0) {
        (void)!disk_place_name(ops, self->from, self->path, &job->err);
    }
}

/* ---- blobs that the log makes durable -------------------------------------------------------- */

static int place_unsynced(const struct disk_ops *ops, const struct blob_job *self, struct err *err)
{
    if (!self->adopt)
        return disk_place_unsynced(ops, self->from, self->path, self->bytes.data, self->bytes.len,
                                   err);
    if (ops->rename(ops->self, self->from, self->path))
        return err_set(err, ERR_UNAVAILABLE, "rename to %s: %m", self->path);
    return 0;
}

/* Places the file after the log has the blob. It needs no sync, since a replay of the log repairs a
 * file that a crash has left incomplete. */
static void place_logged(struct disk_job *job, struct segments *log)
{
    struct blob_job *self = (struct blob_job *)job;
    log->has_blobs = true;
    self->is_in_log = true;
    if (!is_sound(self->path, &self->hash, &self->existing_err)) {
        (void)!place_unsynced(log->ops, self, &job->err);
        return;
    }
    touch_blob(self);
    if (self->adopt)
        (void)log->ops->unlink(log->ops->self, self->from);
}

int store_replay_blob(struct store *self, const struct blob_line *blob, struct err *err)
{
    owned_mem char *path = store_blob_path(self, &blob->hash, blob->ext);
    owned_mem char *tmp = mem_printf("%s/put-%" PRIu64, self->tmp_dir, ++self->put_count);
    self->has_replayed_blobs = true; /* even if the file exists, since it may not be synced yet */
    if (is_sound(path, &blob->hash, NULL))
        return 0;
    return disk_place_unsynced(self->ops, tmp, path, blob->bytes.data, blob->bytes.len, err);
}

/* ---- submitting and completing jobs ---------------------------------------------------------- */

static void done_blob(struct disk_job *job)
{
    struct blob_job *self = (struct blob_job *)job;
    struct store *store = self->store;
    if (job->err.code == ERR_NONE)
        store->log_bytes += job->line.len;
    else if (job->line.len > 0 && !self->is_in_log)
        store_give_up(store, job->err.text); /* any failed write to the log stops the store */
    if (job->err.code == ERR_NONE)
        store_end_blob_loss(store, &self->hash);
    if (self->existing_err.code == ERR_CORRUPT)
        log_error("blob_damaged", "%s", self->existing_err.text);
    if (self->done)
        self->done(self->arg, &job->err, &self->hash);
    buf_fini(&self->bytes);
    buf_fini(&job->line);
    free(self->path);
    free(self->from);
    free(self);
    store_compact(store);
}

/* Says whether a blob goes into the log. Secrets never do: they must be deletable at once, and the
 * log is kept for a while. */
static bool is_logged(const char *ext, size_t len)
{
    return len <= LOGGED_MAX_BYTES && strcmp(ext, STORE_EXT_SECRET) != 0;
}

static void submit_blob_job(struct blob_job *job, const char *ext, const void *bytes, size_t len)
{
    if (bytes && is_logged(ext, len)) {
        blob_line_encode(&job->hash, ext, bytes, len, &job->job.line);
        job->job.then = place_logged;
    } else {
        job->job.run = run_synced;
    }
    disk_submit(job->store->disk, &job->job);
}

static struct blob_job *new_blob_job(struct store *self, const struct hash *hash, const char *ext,
                                     store_blob_fn *done, void *arg)
{
    struct blob_job *job = mem_new(sizeof *job);
    unnamed_put(&self->unnamed, hash, time(NULL));
    job->job.done = done_blob;
    job->store = self;
    job->hash = *hash;
    job->path = store_blob_path(self, hash, ext);
    job->done = done;
    job->arg = arg;
    return job;
}

void store_name_blob(struct store *self, const struct hash *hash)
{
    unnamed_name(&self->unnamed, hash);
}

void store_put_blob(struct store *self, const void *bytes, size_t len, const char *ext,
                    store_blob_fn *done, void *arg)
{
    struct hash hash = hash_of(bytes, len);
    struct blob_job *job = new_blob_job(self, &hash, ext, done, arg);
    job->from = mem_printf("%s/put-%" PRIu64, self->tmp_dir, ++self->put_count);
    buf_append(&job->bytes, bytes, len);
    submit_blob_job(job, ext, buf_str(&job->bytes), len);
}

void store_adopt_blob(struct store *self, const char *path, const struct hash *hash,
                      const char *ext, store_blob_fn *done, void *arg)
{
    struct blob_job *job = new_blob_job(self, hash, ext, done, arg);
    owned_buf small = BUF_INIT;
    bool is_small = is_logged(ext, 0) && file_read(path, LOGGED_MAX_BYTES, &small, NULL) == 0;
    job->from = mem_strdup(path);
    job->adopt = true;
    submit_blob_job(job, ext, is_small ? buf_str(&small) : NULL, small.len);
}

void store_adopt_copy(struct store *self, const char *path, const struct hash *hash,
                      const char *ext, store_blob_fn *done, void *arg)
{
    store_adopt_blob(self, path, hash, ext, done, arg);
    unnamed_mark_copy(&self->unnamed, hash);
}
