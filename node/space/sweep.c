/* The daily pass that verifies every file of the data folder.
 *
 * A thread reads one file. Back on the event loop, damage is reported to the store for repair, the
 * references of a result are added to the census, and a blob or tree (unpacked project) is offered
 * to the garbage collector, which consults that census. A pause in proportion to the file's size
 * follows. The position (cursor) is saved in DIR/SWEEP, so a restarted node resumes the pass. */
#include "node/space/sweep.h"

#include "node/space/collector.h"
#include "node/space/rate.h"
#include "node/store/blob_check.h"
#include "node/store/store_sweep.h"
#include "node/store/walk.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define BETWEEN_PASSES_S 86400
#define AFTER_START_S    600 /* the clock of a machine that has just started may be wrong */
#define SAVE_EVERY_MS    10000

/* The thread's report on one file. */
struct finding {
    int listed; /* 1: a file was found; 0: the pass is complete; negative: an error */
    struct walk_file file;
    struct err err;
    uint64_t bytes;
    int64_t written_s;
    struct census_row *row; /* the files that a sound result refers to; owned */
};

struct sweep {
    struct pool_job job;
    struct sweep_config config;
    struct pool *pool;
    struct census census;
    struct collector *collector;
    struct event *timer;
    char *cursor_path;
    char *resumed; /* the cursor at the start of this pass; or NULL */
    bool is_in_pass;
    bool is_stopping;
    uint64_t files, bytes; /* in this pass, since the node's start */

    /* These belong to the thread while the job runs. */
    struct walk walk;
    struct finding found;
    uint64_t save_ms;
};

/* ---- the cursor ------------------------------------------------------------------------------ */

/* A lost cursor only delays a pass, so it is not worth a sync. */
static void save_cursor(const struct sweep *self, const char *name)
{
    owned_fd int fd = open(self->cursor_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)!file_write_all(fd, name, strlen(name), NULL);
}

/* Returns the seconds until the first pass. */
static time_t load_cursor(struct sweep *self)
{
    owned_buf text = BUF_INIT;
    struct stat st;
    if (file_read(self->cursor_path, PATH_MAX, &text, NULL) || stat(self->cursor_path, &st))
        return AFTER_START_S;
    if (text.len > 0) {
        self->resumed = mem_strndup(text.data, strcspn(buf_str(&text), "\n"));
        return 0;
    }
    time_t left_s = st.st_mtime + BETWEEN_PASSES_S - time(NULL);
    return left_s > AFTER_START_S && left_s <= BETWEEN_PASSES_S ? left_s : AFTER_START_S;
}

/* ---- in the thread --------------------------------------------------------------------------- */

static void verify_file(struct finding *found)
{
    owned_walk_content content = {0};
    struct stat st;
    if (walk_verify(&found->file, &content, &found->err) == 0 && content.doc)
        found->row = census_row_new(content.doc);
    found->bytes = content.bytes;
    found->written_s = stat(found->file.path, &st) ? INT64_MAX : st.st_mtime;
}

/* Finds and verifies the next file. Trees and environments are left to the modules that own them,
 * which know when they are being built. */
static bool read_next_file(struct pool_job *job)
{
    struct sweep *self = (struct sweep *)job;
    struct finding *found = &self->found;
    *found = (struct finding){0};
    found->listed = walk_next(&self->walk, &found->file, &found->err);
    if (found->listed == 0)
        save_cursor(self, "");
    if (found->listed <= 0)
        return false;
    if (clock_mono_ms() >= self->save_ms) {
        self->save_ms = clock_mono_ms() + SAVE_EVERY_MS;
        save_cursor(self, found->file.name);
    }
    if (found->file.kind <= WALK_BLOB)
        verify_file(found);
    return false;
}

/* ---- on the loop ----------------------------------------------------------------------------- */

static void on_checked(void *arg, uint64_t bytes)
{
    struct sweep *self = arg;
    struct timeval pause = rate_pause(bytes, self->found.file.kind == WALK_RESULT);
    self->files++;
    self->bytes += bytes;
    event_add(self->timer, &pause);
}

/* Lets the owning module verify a tree or environment. Returns true if on_checked() will be
 * called. */
static bool hand_to_owner(struct sweep *self, const struct walk_file *file)
{
    char key[HASH_HEX];
    if (file->kind == WALK_TREE)
        return prepare_host_check(self->config.prepare, &file->hash, on_checked, self);
    return file->kind == WALK_ENV &&
           env_store_check(self->config.envs, hash_hex(&file->hash, key), on_checked, self);
}

static void report_fault(const struct sweep *self, const struct finding *found)
{
    struct store *store = self->config.store;
    log_warn("sweep_fault", "%s", found->err.text);
    if (found->err.code != ERR_CORRUPT)
        return;
    if (found->file.kind == WALK_RECORDS)
        store_rewrite_records(store);
    else if (found->file.kind == WALK_RESULT)
        store_rewrite_result(store, found->file.id);
    else
        blob_check_start(store, &found->file.hash, found->file.ext, BLOB_INSPECT, NULL, NULL);
}

static void offer_to_collector(const struct sweep *self, const struct finding *found)
{
    const struct walk_file *file = &found->file;
    const struct census_file offered = {.kind = file->kind == WALK_TREE ? CENSUS_TREE : CENSUS_BLOB,
                                        .hash = file->hash,
                                        .ext = file->ext,
                                        .written_s = found->written_s};
    if (file->kind == WALK_BLOB || file->kind == WALK_TREE)
        collector_offer(self->collector, &offered);
}

/* The census starts empty, so that a result whose file has vanished stays unread and is noticed. */
static void begin_pass(struct sweep *self)
{
    census_fini(&self->census);
    self->walk = (struct walk){.root = self->config.data, .last = WALK_ENV, .after = self->resumed};
    self->files = self->bytes = 0;
    self->is_in_pass = true;
    log_info("sweep_started", "after=%s", self->resumed ? self->resumed : "");
}

static void end_pass(struct sweep *self)
{
    collector_flush(self->collector);
    walk_fini(&self->walk);
    mem_free_at(&self->resumed);
    self->is_in_pass = false;
    log_info("sweep_ended", "files=%" PRIu64 " bytes=%" PRIu64, self->files, self->bytes);
    event_add(self->timer, &(struct timeval){.tv_sec = BETWEEN_PASSES_S});
}

static void on_read(struct pool_job *job)
{
    struct sweep *self = (struct sweep *)job;
    struct finding *found = &self->found;
    if (found->row)
        census_add(&self->census, steal_ptr(&found->row));
    if (self->is_stopping)
        return;
    if (found->listed == 0) {
        end_pass(self);
        return;
    }
    if (found->err.code == ERR_NONE)
        offer_to_collector(self, found);
    else if (found->err.code != ERR_NOT_FOUND)
        report_fault(self, found);
    if (found->listed < 0 || !hand_to_owner(self, &found->file))
        on_checked(self, found->bytes);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct sweep *self = arg;
    if (!self->is_in_pass)
        begin_pass(self);
    pool_submit(self->pool, 0, &self->job);
}

struct sweep *sweep_new(const struct sweep_config *config, struct err *err)
{
    struct pool *pool = pool_start(config->base, &(struct pool_spec){.queues = 1}, err);
    if (!pool)
        return NULL;
    struct sweep *self = mem_new(sizeof *self);
    self->job.step = read_next_file;
    self->job.done = on_read;
    self->config = *config;
    self->pool = pool;
    self->collector = collector_new(&self->config, pool, &self->census);
    self->cursor_path = mem_printf("%s/SWEEP", config->data);
    self->timer = evtimer_new(config->base, on_timer, self);
    event_add(self->timer, &(struct timeval){.tv_sec = load_cursor(self)});
    return self;
}

void sweep_free(struct sweep *self_owned)
{
    struct sweep *self = self_owned;
    if (!self)
        return;
    self->is_stopping = true;
    collector_free(self->collector);
    pool_stop(self->pool);
    event_free(self->timer);
    census_fini(&self->census);
    walk_fini(&self->walk);
    free(self->resumed);
    free(self->cursor_path);
    free(self);
}
