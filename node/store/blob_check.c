/* Verifies blobs against their hashes, and moves damaged ones to quarantine/.
 *
 * A check reads in a thread of its own, so that it never delays the log. If the file is damaged,
 * the store's disk thread verifies it again and moves it. Only that thread places blobs, so a sound
 * file that has replaced the damaged one in between is never quarantined. */
#include "node/store/blob_check.h"

#include "node/store/store_inner.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define LARGE_BYTES  (1 << 20)
#define RECENT_COUNT 32
#define RECENT_MS    60000

/* Results wait for small blobs, which therefore do not queue behind large ones. */
enum { QUEUE_SMALL, QUEUE_LARGE, QUEUE_COUNT };

/* A large file that was found sound, and is trusted until `until_ms` unless its ctime changes. */
struct recent {
    struct hash hash;
    struct timespec changed;
    uint64_t until_ms;
};

struct blob_checks {
    struct pool *pool;
    blob_damaged_fn *watch;
    void *watch_arg;
    struct recent recent[RECENT_COUNT]; /* a ring, for the thread of QUEUE_LARGE only */
    size_t recent_count;
};

struct blob_check {
    struct pool_job reading;
    struct disk_job moving;
    struct store *store;
    struct hash hash;
    char *path;
    enum blob_access access;
    bool is_disposable; /* a damaged file is deleted, not kept */
    struct blob_checked result;
    blob_check_fn *done;
    void *arg;
};

static struct blob_check *get_check(struct disk_job *moving)
{
    return (struct blob_check *)(void *)((char *)moving - offsetof(struct blob_check, moving));
}

/* ---- in the threads -------------------------------------------------------------------------- */

static void verify_file(struct blob_check *self)
{
    struct stat st;
    self->result.err = (struct err)ERR_INIT;
    owned_fd int fd = blob_file_open(self->path, &self->hash, self->access, &self->result.err);
    if (fd >= 0 && fstat(fd, &st) == 0)
        self->result.bytes = (uint64_t)st.st_size;
    if (fd >= 0 && self->access == BLOB_USE)
        self->result.fd = steal_fd(&fd);
}

static bool read_small(struct pool_job *job)
{
    verify_file((struct blob_check *)job);
    return false;
}

/* Says whether an earlier check still holds. For the base of a patch (BLOB_BASE), it never times
 * out. */
static bool is_recent(const struct blob_checks *checks, const struct blob_check *check,
                      const struct timespec *changed)
{
    const struct hash *hash = &check->hash;
    uint64_t now_ms = check->access == BLOB_BASE ? 0 : clock_mono_ms();
    for (const struct recent *at = checks->recent; at < checks->recent + RECENT_COUNT; at++)
        if (memcmp(&at->hash, hash, sizeof *hash) == 0 && at->changed.tv_sec == changed->tv_sec &&
            at->changed.tv_nsec == changed->tv_nsec && now_ms < at->until_ms)
            return true;
    return false;
}

static bool read_large(struct pool_job *job)
{
    struct blob_check *self = (struct blob_check *)job;
    struct blob_checks *checks = self->store->checks;
    struct stat st = {0};
    owned_fd int fd = open(self->path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &st) == 0 && is_recent(checks, self, &st.st_ctim)) {
        self->result.bytes = (uint64_t)st.st_size;
        self->result.fd = self->access == BLOB_USE ? steal_fd(&fd) : -1;
        return false;
    }
    verify_file(self);
    if (self->result.err.code == ERR_NONE)
        checks->recent[checks->recent_count++ % RECENT_COUNT] =
            (struct recent){self->hash, st.st_ctim, clock_mono_ms() + RECENT_MS};
    return false;
}

/* The move needs no sync: a file that returns after a crash is found damaged again. */
static void quarantine_file(struct disk_job *job, struct segments *log)
{
    struct blob_check *self = get_check(job);
    const struct disk_ops *ops = log->ops;
    verify_file(self);
    if (self->result.err.code != ERR_CORRUPT)
        return;
    owned_mem char *to = mem_printf("%s/quarantine%s", self->store->dir, strrchr(self->path, '/'));
    bool is_moved = !self->is_disposable && ops->rename(ops->self, self->path, to) == 0;
    if (!is_moved && ops->unlink(ops->self, self->path))
        err_set(&job->err, ERR_UNAVAILABLE, "%s is damaged, and cannot be removed: %m", self->path);
}

/* ---- on the loop ----------------------------------------------------------------------------- */

static void finish_check(struct blob_check *self_owned)
{
    if (self_owned->result.err.code == ERR_NONE)
        self_owned->result.path = self_owned->path;
    if (self_owned->done)
        self_owned->done(self_owned->arg, &self_owned->result);
    mem_close_at(&self_owned->result.fd);
    free(self_owned->path);
    free(self_owned);
}

static void on_moved(struct disk_job *job)
{
    struct blob_check *self = get_check(job);
    const struct blob_checks *checks = self->store->checks;
    if (self->result.err.code == ERR_CORRUPT) {
        if (job->err.code != ERR_NONE)
            self->result.err = job->err;
        log_error("blob_damaged", "%s", self->result.err.text);
        if (job->err.code == ERR_NONE && !self->is_disposable && checks->watch)
            checks->watch(checks->watch_arg, &self->hash);
    }
    finish_check(self);
}

static void on_read(struct pool_job *job)
{
    struct blob_check *self = (struct blob_check *)job;
    if (self->result.err.code != ERR_NONE)
        store_doubt_blob(self->store, &self->hash);
    if (self->result.err.code != ERR_CORRUPT) {
        finish_check(self);
        return;
    }
    self->moving = (struct disk_job){.run = quarantine_file, .done = on_moved};
    disk_submit(self->store->disk, &self->moving);
}

struct blob_check *blob_check_start(struct store *store, const struct hash *hash, const char *ext,
                                    enum blob_access access, blob_check_fn *done, void *arg)
{
    struct stat st;
    char *path = store_blob_path(store, hash, ext);
    uint64_t bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
    bool is_large = bytes > LARGE_BYTES;
    struct blob_check *self = mem_new(sizeof *self);
    *self = (struct blob_check){
        .reading = {.step = is_large ? read_large : read_small, .done = on_read},
        .store = store,
        .hash = *hash,
        .path = path,
        .access = access,
        .is_disposable = strcmp(ext, STORE_EXT_SECRET) == 0 || strcmp(ext, STORE_EXT_PARCEL) == 0,
        .result = {.bytes = bytes, .fd = -1},
        .done = done,
        .arg = arg};
    pool_submit(store->checks->pool, is_large ? QUEUE_LARGE : QUEUE_SMALL, &self->reading);
    return self;
}

void blob_check_cancel(struct blob_check *self)
{
    if (!self)
        return;
    self->done = NULL;
    pool_cancel(&self->reading);
}

void blob_check_watch(struct store *store, blob_damaged_fn *fn, void *arg)
{
    store->checks->watch = fn;
    store->checks->watch_arg = arg;
}

int store_start_checks(struct store *self, struct event_base *base, struct err *err)
{
    struct pool *pool = pool_start(base, &(struct pool_spec){.queues = QUEUE_COUNT}, err);
    if (!pool)
        return err->code;
    self->checks = mem_new(sizeof *self->checks);
    self->checks->pool = pool;
    return 0;
}

void store_flush(struct store *self)
{
    do {
        pool_flush(self->checks->pool);
        disk_flush(self->disk);
    } while (pool_outstanding(self->checks->pool) > 0);
}

void store_stop_checks(struct store *self)
{
    if (!self->checks)
        return;
    store_flush(self);
    pool_stop(self->checks->pool);
    mem_free_at(&self->checks);
}
