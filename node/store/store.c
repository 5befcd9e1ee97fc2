#include "node/store/store.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/store/id_set.h"
#include "node/store/line.h"
#include "node/store/nodefile.h"
#include "node/store/store_inner.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/new_folder.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- opening --------------------------------------------------------------------------------- */

static int take_lock(struct store *self, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" DATA_LOCK_FILE, self->dir);
    self->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (self->lock_fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", path);
    if (flock(self->lock_fd, LOCK_EX | LOCK_NB) == 0)
        return 0;
    if (errno == EWOULDBLOCK)
        return err_set(err, ERR_CONFLICT,
                       "another node uses %s: stop it, or set another --data folder", self->dir);
    return err_set(err, ERR_IO, "lock %s: %m", path);
}

static int make_blob_dirs(struct store *self, struct err *err)
{
    owned_mem char *blobs = mem_printf("%s/blobs", self->dir);
    if (disk_make_dir(self->ops, blobs, err) || disk_make_dir(self->ops, self->tmp_dir, err))
        return err->code;
    for (unsigned i = 0; i < 256; i++) {
        owned_mem char *path = mem_printf("%s/%02x", blobs, i);
        if (self->ops->mkdir(self->ops->self, path, 0700) && errno != EEXIST)
            return err_set(err, ERR_UNAVAILABLE, "make folder %s: %m", path);
    }
    if (self->ops->sync_dir(self->ops->self, blobs))
        return err_set(err, ERR_UNAVAILABLE, "sync %s: %m", blobs);
    return 0;
}

static int make_layout(struct store *self, struct err *err)
{
    static const char *const names[] = {"log", "snap", "evals", "deleted", "quarantine"};
    self->dir_fd = open(self->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (self->dir_fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", self->dir);
    for (size_t i = 0; i < countof(names); i++) {
        owned_mem char *path = mem_printf("%s/%s", self->dir, names[i]);
        if (disk_make_dir(self->ops, path, err))
            return err->code;
    }
    return make_blob_dirs(self, err);
}

static void stop_writing(struct store *self, const struct err *why)
{
    if (self->failed)
        return;
    self->failed = true;
    self->why = *why;
    log_error("store_stopped", "why=%s", why->text);
}

/* Whatever of the log was read is written anew, into files whose syncs this process has seen: after
 * a crash or a failed sync nobody knows which of the old bytes are more than the page cache's. */
static void compact_at_start(struct store *self)
{
    owned_buf text = BUF_INIT;
    struct err err = ERR_INIT;
    store_encode_snapshot(self, &text);
    if (store_save_losses(self, &err) == 0 && /* The snapshot removes their traces. */
        segments_snapshot(&self->log, segments_close(&self->log), text.data, text.len, &err) == 0)
        return;
    self->log.failed = true;
    self->log.why = err;
    self->snapshot_bytes = text.len; /* for probe_store() */
    stop_writing(self, &err);
}

static int open_store(struct store *self, const struct store_options *options, struct err *err)
{
    const char *cluster = options->cluster ? options->cluster : "testmesh";
    uint64_t number;
    bool compact;
    if (strlen(cluster) > 63)
        return err_set(err, ERR_INVALID, "the name of the mesh (--cluster) has more than 63 bytes");
    if (file_make_dirs(self->dir, 0700, err) || take_lock(self, err) ||
        file_remove_tree(self->tmp_dir, err) || /* first, since it may fill the disk */
        nodefile_start(self->ops, self->dir, cluster, clock_wall_ms() / 1000, &self->identity,
                       err) ||
        make_layout(self, err) || store_load_losses(self, err) ||
        store_recover(self, &number, &compact, err))
        return err->code;
    segments_init(&self->log, self->ops, self->dir, number,
                  options->segment_bytes ? options->segment_bytes : 16u << 20);
    self->log.has_blobs = self->has_replayed_blobs;
    if (compact)
        compact_at_start(self);
    store_open_inventories(self);
    store_take_roll(self);
    durations_load(self);
    self->evicted_s = store_read_evicted(self->dir);
    self->disk = disk_start(options->base, &self->log, err);
    return self->disk ? store_start_checks(self, options->base, err) : err->code;
}

static void free_store(struct store *self)
{
    store_stop_checks(self);
    if (self->disk)
        disk_stop(self->disk);
    if (self->log.ops)
        segments_fini(&self->log);
    totals_fini(&self->totals);
    store_free_lists(self);
    id_set_fini(&self->roll);
    mem_close_at(&self->inventories_fd);
    mem_close_at(&self->dir_fd);
    entries_fini(&self->entries);
    durations_fini(&self->durations);
    free(self->losses.open.items);
    free(self->losses.acknowledged.items);
    free(self->pins);
    store_free_deletions(self);
    unnamed_fini(&self->unnamed);
    if (self->lock_fd >= 0)
        close(self->lock_fd);
    free(self->tmp_dir);
    free(self->dir);
    free(self);
}

static void ignore_totals(void *arg, const struct totals *totals)
{
    (void)arg;
    (void)totals;
}

struct store *store_open(const struct store_options *options, struct err *err)
{
    struct store *self = mem_new(sizeof *self);
    self->dir = mem_strdup(options->dir);
    self->tmp_dir = mem_printf("%s/blobs/tmp", options->dir);
    self->system_ops = disk_ops_system;
    self->system_ops.self = (void *)&self->sync_began_ms;
    self->ops = options->ops ? options->ops : &self->system_ops;
    self->compact_bytes = options->compact_bytes ? options->compact_bytes : 16u << 20;
    self->lock_fd = self->dir_fd = self->inventories_fd = -1;
    self->keeps_bases = options->keeps_bases;
    self->progress = options->progress;
    self->progress_arg = options->progress_arg;
    self->told_ms = clock_mono_ms();
    self->append = HISTOGRAM_SHORT;
    if (open_store(self, options, err)) {
        err_wrap(err, "store");
        free_store(self);
        return NULL;
    }
    for (size_t i = 0; i < self->entries.count; i++)
        if (self->entries.order[i]->doc)
            store_seal(self, self->entries.order[i]);
    store_totals(self, ignore_totals, NULL); /* adds up what is final, before anybody waits for it */
    return self;
}

void store_close(struct store *self)
{
    if (self)
        free_store(self);
}

struct after_job {
    struct disk_job job;
    store_after_fn *fn;
    void *arg;
};

static void done_after(struct disk_job *job)
{
    struct after_job *self = (struct after_job *)job;
    self->fn(self->arg);
    free(self);
}

void store_after(struct store *self, store_after_fn *fn, void *arg)
{
    struct after_job *after = mem_new(sizeof *after);
    *after = (struct after_job){.job = {.done = done_after}, .fn = fn, .arg = arg};
    disk_submit(self->disk, &after->job);
}

void store_give_up(struct store *self, const char *why)
{
    struct err err = ERR_INIT;
    (void)err_set(&err, ERR_UNAVAILABLE, "%s", why);
    stop_writing(self, &err);
}

const struct store_identity *store_identity(const struct store *self) { return &self->identity; }

struct generation_job {
    struct disk_job job;
    struct store *store;
    uint64_t gen;
    store_generation_fn *done;
    void *arg;
};

static void run_generation(struct disk_job *job, struct segments *log)
{
    const struct generation_job *self = (struct generation_job *)job;
    struct err err = ERR_INIT; /* a missing file sets it without being a failure */
    if (nodefile_raise(log->ops, self->store->dir, self->gen, &err))
        job->err = err;
}

static void done_generation(struct disk_job *job)
{
    owned_mem struct generation_job *self = (struct generation_job *)job;
    if (job->err.code == ERR_NONE && self->store->identity.gen < self->gen)
        self->store->identity.gen = self->gen;
    self->done(self->arg, &job->err, self->gen);
}

void store_raise_generation(struct store *self, uint64_t gen, store_generation_fn *done, void *arg)
{
    struct generation_job *job = mem_new(sizeof *job);
    *job = (struct generation_job){.job = {.run = run_generation, .done = done_generation},
                                   .store = self,
                                   .gen = gen,
                                   .done = done,
                                   .arg = arg};
    disk_submit(self->disk, &job->job);
}

bool store_is_hung(const struct store *self)
{
    uint64_t began_ms = self->sync_began_ms;
    return began_ms && clock_mono_ms() - began_ms > STORE_HUNG_S * 1000;
}

bool store_writable(const struct store *self, const char **why)
{
    if (self->failed && why)
        *why = self->why.text;
    return !self->failed;
}

/* ---- appending ------------------------------------------------------------------------------- */

struct apply_job {
    struct disk_job job;
    struct store *store;
    struct delta delta;
    LIST_ENTRY(apply_job) links;
    uint64_t began_us;
    store_done_fn *done;
    void *arg;
};

static void run_refusal(struct disk_job *job, struct segments *log)
{
    (void)log;
    err_set(&job->err, ERR_TOO_LARGE, "a record of more than %u bytes", LINE_MAX_BYTES);
}

static void name_blob(void *unnamed, const struct hash *blob) { unnamed_name(unnamed, blob); }

static void finish_apply(struct store *store, struct apply_job *self)
{
    struct disk_job *job = &self->job;
    struct entry *entry = NULL;
    unsigned changed = 0;
    if (job->err.code == ERR_NONE) {
        store->log_bytes += job->line.len;
        histogram_add(&store->append, clock_mono_us() - self->began_us);
        (void)!store_join(store, &self->delta, &changed, &entry, &job->err);
        if (changed && doc_is_final(entry->doc))
            store_review_losses(store, self->delta.id);
        if (changed)
            delta_each_blob(&self->delta, name_blob, &store->unnamed);
    } else if (job->err.code == ERR_UNAVAILABLE) {
        stop_writing(store, &job->err);
    }
    store->records += job->err.code == ERR_NONE;
    store->records_failed += job->err.code != ERR_NONE;
    if (self->done)
        self->done(self->arg, &job->err, changed);
    if (!entry)
        return;
    if (changed && store->watch)
        store->watch(store->watch_arg, entry->doc, changed);
    if (entry->final && entry->doc)
        store_cache(store, entry);
    else if (entry->doc)
        store_seal(store, entry);
    store_compact(store);
}

static void done_apply(struct disk_job *job)
{
    struct apply_job *self = (struct apply_job *)job;
    finish_apply(self->store, self);
    LIST_REMOVE(self, links);
    delta_fini(&self->delta);
    buf_fini(&job->line);
    free(self);
}

void store_apply(struct store *self, const struct delta *delta, store_done_fn *done, void *arg)
{
    assert(delta->id > 0 && delta->id <= ID_EVAL_MAX);
    struct apply_job *job = mem_new(sizeof *job);
    owned_buf json = BUF_INIT;
    job->store = self;
    job->done = done;
    job->arg = arg;
    job->began_us = clock_mono_us();
    job->job.done = done_apply;
    delta_copy(delta, &job->delta);
    LIST_INSERT_HEAD(&self->arriving, job, links);
    delta_encode(&job->delta, &json);
    if (json.len <= LINE_MAX_BYTES)
        line_encode(json.data, json.len, &job->job.line);
    else
        job->job.run = run_refusal;
    disk_submit(self->disk, &job->job);
}

void store_each_blob_in_use(const struct store *self, doc_blob_fn *fn, void *arg)
{
    for (size_t i = 0; i < self->pin_count; i++)
        fn(arg, &self->pins[i].hash);
    for (const struct apply_job *at = LIST_FIRST(&self->arriving); at; at = LIST_NEXT(at, links))
        delta_each_blob(&at->delta, fn, arg);
}

void store_watch(struct store *self, store_watch_fn *fn, void *arg)
{
    self->watch = fn;
    self->watch_arg = arg;
}

/* ---- reading --------------------------------------------------------------------------------- */

bool store_has(const struct store *self, uint64_t id)
{
    const struct entry *entry = entries_find(&self->entries, id);
    return entry && !entry->is_gone;
}

const struct doc *store_find(struct store *self, uint64_t id, struct err *err)
{
    const struct entry *entry = entries_find(&self->entries, id);
    const struct doc *doc = entry && entry->is_gone ? NULL : store_find_any(self, id, err);
    if (doc && !doc_is_gone(doc))
        return doc;
    if (doc || (entry && entry->is_gone))
        err_set(err, ERR_NOT_FOUND, "evaluation %llu was deleted", (unsigned long long)id);
    return NULL;
}

const struct doc *store_find_any(struct store *self, uint64_t id, struct err *err)
{
    struct entry *entry = entries_find(&self->entries, id);
    if (!entry && store_has_lost(self, id)) {
        err_set(err, ERR_CORRUPT, "the file of evaluation %llu is lost", (unsigned long long)id);
        return NULL;
    }
    if (!entry) {
        err_set(err, ERR_NOT_FOUND, "evaluation %llu does not exist", (unsigned long long)id);
        return NULL;
    }
    const struct doc *doc = store_load(self, entry, err);
    if (doc && entry->final)
        store_cache(self, entry);
    return doc;
}

bool store_entry(struct store *self, uint64_t id, struct store_entry *out)
{
    struct entry *entry = entries_find(&self->entries, id);
    if (!entry || entry->is_gone)
        return false;
    entry_derive(entry);
    *out = entry->shown;
    return true;
}

void store_each(struct store *self, uint64_t before_ms, uint64_t before_id, store_each_fn *fn,
                void *arg)
{
    for (size_t i = entries_place(&self->entries, before_ms, before_id); i > 0; i--) {
        struct entry *entry = self->entries.order[i - 1];
        if (!entry_is_shown(entry))
            continue;
        entry_derive(entry);
        if (!fn(arg, &entry->shown))
            return;
    }
}

size_t store_count(const struct store *self) { return self->entries.count; }

void store_each_unsealed(struct store *self, store_doc_fn *fn, void *arg)
{
    const struct list *open = self->lists[LIST_OPEN];
    for (size_t i = 0; i < open->count; i++) {
        const struct entry *entry = open->entries[i];
        if (!doc_is_final(entry->doc) && !fn(arg, entry->doc))
            return;
    }
}

void store_each_with_facts(struct store *self, store_doc_fn *fn, void *arg)
{
    const struct list *facts = self->lists[LIST_FACTS];
    for (size_t i = 0; i < facts->count; i++)
        if (!fn(arg, facts->entries[i]->doc))
            return;
}

/* What is final stays as it is, nearly always: it is summed once. What is not changes all the time,
 * and is taken out again. */
void store_totals(struct store *self, store_totals_fn *fn, void *arg)
{
    owned_id_set ids = {0};
    for (size_t i = 0; i < self->entries.count; i++) {
        const struct entry *entry = self->entries.order[i];
        if (!entry->is_summed && !entry_has_facts(entry) && !entry->is_purged)
            id_set_add(&ids, entry->shown.id);
    }
    id_set_sort(&ids); /* The totals have sorted ids, so any other order takes quadratic time. */
    owned_mem struct entry **open = mem_new_array(ids.count + 1, sizeof *open);
    size_t count = 0;
    for (size_t i = 0; i < ids.count; i++) {
        struct entry *entry = entries_find(&self->entries, ids.ids[i]);
        entry_derive(entry);
        if (entry->shown.is_search || entry->is_purged)
            continue;
        totals_add(&self->totals, entry->shown.id, &entry->share);
        entry->is_summed = true;
        if (!entry->final)
            open[count++] = entry;
    }
    fn(arg, &self->totals);
    for (size_t i = 0; i < count; i++)
        store_uncount(self, open[i]);
}

void store_uncount(struct store *self, struct entry *entry)
{
    if (entry->is_summed)
        totals_take(&self->totals, entry->shown.id, &entry->share);
    entry->is_summed = false;
}
