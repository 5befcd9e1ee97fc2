/* Evicts files when the disk fills up or the operator's limits are exceeded.
 *
 * check_disk() runs every second. If space is missing, or the periodic check of the limits is due,
 * it asks the store for a survey: a list of all blobs and trees (unpacked projects; they have no
 * `ext`). on_found() adds the idle environments, lets eviction_choose() pick among all of them, and
 * deletes its choice. on_evicted() then measures again and notifies the listeners. */
#include "node/space/space.h"

#include "node/marks/criteria.h"
#include "node/marks/review.h"
#include "node/space/watermark.h"
#include "proto/base/buf.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

#define CHECK_EVERY_MS       1000
#define LIMITS_EVERY_MS      600000 /* rarely, because surveying a large store is slow */
#define CHECKS_PER_RETENTION 10     /* checks of the limits within a short `keep_ms` */
#define LISTENERS_MAX        2
#define WORKER_KEEP_MS       3600000
#define DAY_S                86400
#define ADVICE_IDS_BYTES     1000 /* the rest of a long series is named after these are deleted */

struct listener {
    space_listener_fn *fn;
    void *arg;
};

struct space {
    struct space_config config;
    char *trees;
    struct watermark watermark;
    uint64_t freed_bytes; /* the space that the current eviction has freed */
    uint64_t limits_ms;   /* when the limits are checked next */
    uint64_t advice;      /* the hash of the last advice in the log; 0 while nothing is refused */
    bool was_short;
    bool was_over; /* the files that cannot be evicted exceeded the size limit at the last check */
    struct event *timer;
    struct listener listeners[LISTENERS_MAX];
    size_t listener_count;
};

/* Measures the disk. If a smaller fraction of the inodes than of the bytes is free, that fraction
 * counts. */
static struct disk_space measure_disk(const struct space *self)
{
    struct statvfs disk;
    if (statvfs(self->config.data, &disk) || disk.f_blocks == 0)
        return (struct disk_space){.free_bytes = UINT64_MAX};
    uint64_t total = (uint64_t)disk.f_blocks * disk.f_frsize;
    uint64_t free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (disk.f_files > 0) {
        uint64_t by_files =
            (uint64_t)((double)total * (double)disk.f_favail / (double)disk.f_files);
        free_bytes = by_files < free_bytes ? by_files : free_bytes;
    }
    return (struct disk_space){.total_bytes = total, .free_bytes = free_bytes};
}

static void notify_listeners(const struct space *self)
{
    for (size_t i = 0; i < self->listener_count; i++)
        self->listeners[i].fn(self->listeners[i].arg);
}

/* Logs that the node has become short of space or has recovered. Returns whether either
 * happened. */
static bool log_state_change(struct space *self, const struct disk_space *disk)
{
    if (self->watermark.is_short == self->was_short)
        return false;
    self->was_short = self->watermark.is_short;
    self->advice = self->was_short ? self->advice : 0;
    if (self->was_short)
        log_warn("disk_short",
                 "free=%" PRIu64 " needed=%" PRIu64 " the node takes no work until there is room",
                 disk->free_bytes, 2 * watermark_minimum(disk));
    else
        log_info("disk_has_room", "free=%" PRIu64, disk->free_bytes);
    return true;
}

/* ---- advice ---------------------------------------------------------------------------------- */

struct series {
    uint64_t origin;
    struct buf *ids;
};

static bool add_to_series(void *arg, const struct store_entry *entry)
{
    const struct series *series = arg;
    if (entry->origin == series->origin)
        buf_printf(series->ids, " %" PRIu64, entry->id);
    return series->ids->len < ADVICE_IDS_BYTES;
}

/* Tells the operator what to delete, if the node still refuses work after an eviction. Only the log
 * names evaluations, because anybody may get a refusal. Each advice is logged once. */
static void log_advice(struct space *self, uint64_t deficit_bytes)
{
    if (deficit_bytes == 0) {
        self->advice = 0;
        return;
    }
    struct store_stats stats;
    owned_buf text = BUF_INIT;
    store_stats(self->config.store, &stats);
    uint64_t stored_bytes = stats.blob_bytes + stats.documents_bytes;
    bool helps = stored_bytes >= deficit_bytes;
    buf_puts(&text, helps ? "enlarge the disk, or delete old evaluations with `testmesh rm ID` and "
                            "old assignments with `testmesh assignment rm ID`"
                          : "deleting evaluations would not free enough: delete other files on "
                            "this disk, or enlarge it");
    if (helps && stats.largest_class) { /* Reruns share their files, so all must be deleted. */
        buf_printf(&text, ". The largest class has %" PRIu64 " bytes; to delete it: testmesh rm",
                   stats.largest_class_bytes);
        store_each(self->config.store, UINT64_MAX, UINT64_MAX, add_to_series,
                   &(struct series){.origin = stats.largest_class, .ids = &text});
    }
    uint64_t advice = hash_u64(text.data, text.len);
    if (advice != self->advice)
        log_warn("disk_advice", "missing=%" PRIu64 " stored=%" PRIu64 " %s", deficit_bytes,
                 stored_bytes, buf_str(&text));
    self->advice = advice;
}

/* ---- evicting -------------------------------------------------------------------------------- */

static void check_disk(struct space *self);

static void on_evicted(void *arg)
{
    struct space *self = arg;
    struct disk_space disk = measure_disk(self);
    if (self->watermark.missing_bytes > 0) {
        log_advice(self, watermark_deficit(&self->watermark, &disk));
        watermark_end_eviction(&self->watermark, &disk, self->freed_bytes, clock_mono_ms());
    }
    self->watermark.is_evicting = false;
    if (self->freed_bytes > 0)
        log_info("disk_given_back", "bytes=%" PRIu64 " free=%" PRIu64, self->freed_bytes,
                 disk.free_bytes);
    (void)log_state_change(self, &disk);
    /* If a request has arrived meanwhile, the listeners are called after the eviction for it. */
    if (self->watermark.requested_bytes > 0)
        check_disk(self);
    if (!self->watermark.is_evicting)
        notify_listeners(self);
}

struct idle_env {
    struct eviction_item thing;
    char key[HASH_HEX];
};

struct idle_envs {
    struct idle_env *list;
    size_t count, capacity;
};

static void add_idle_env(void *arg, const char *key, uint64_t bytes, uint64_t used_ms)
{
    struct idle_envs *self = arg;
    self->list = mem_grow(self->list, &self->capacity, self->count + 1, sizeof *self->list);
    struct idle_env *idle_env = &self->list[self->count++];
    idle_env->thing = (struct eviction_item){
        .group = EVICTION_ENVIRONMENTS, .bytes = bytes, .used_s = (int64_t)(used_ms / 1000)};
    (void)snprintf(idle_env->key, sizeof idle_env->key, "%s", key);
}

/* An environment that was used within a day is likely to be used again. The most recent one is
 * never evicted: without any, a node that has recovered could not work before installing
 * another. */
static void rank_idle_envs(struct idle_envs *idle_envs)
{
    struct idle_env *last = NULL;
    int64_t today_s = (int64_t)(clock_wall_ms() / 1000) - DAY_S;
    for (size_t i = 0; i < idle_envs->count; i++) {
        struct idle_env *idle_env = &idle_envs->list[i];
        idle_env->thing.use =
            idle_env->thing.used_s < today_s ? EVICTION_INSTALLED : EVICTION_LATEST;
        if (!last || idle_env->thing.used_s > last->thing.used_s)
            last = idle_env;
    }
    if (last)
        last->thing.use = EVICTION_NEVER;
}

static void remove_chosen(struct space *self, const struct store_found *found, size_t count,
                          const struct idle_envs *idle_envs)
{
    store_drop_blobs(self->config.store, found, count);
    for (size_t i = 0; i < count; i++)
        if (!found[i].ext && found[i].thing.is_chosen)
            prepare_host_forget(self->config.prepare, &found[i].hash);
    for (size_t i = 0; i < idle_envs->count; i++)
        if (idle_envs->list[i].thing.is_chosen)
            env_store_evict(self->config.envs, idle_envs->list[i].key);
}

/* ---- limits ---------------------------------------------------------------------------------- */

/* Returns the wall-clock time `times` retention periods (`keep_ms`) ago; 0 if nothing expires. */
static uint64_t find_cutoff_ms(const struct space *self, uint64_t times)
{
    uint64_t now_ms = clock_wall_ms(), kept_ms = times * self->config.keep_ms;
    return self->config.keep_ms && now_ms > kept_ms ? now_ms - kept_ms : 0;
}

static uint64_t find_files_limit(const struct space *self)
{
    struct store_stats stats;
    uint64_t limit = self->config.keep_bytes;
    store_stats(self->config.store, &stats);
    if (limit == 0)
        return self->config.files_max_bytes;
    return limit > stats.documents_bytes ? limit - stats.documents_bytes : 1;
}

/* Expires old results. They may take half of `keep_bytes`, which leaves space for the files of new
 * evaluations. Returns the milliseconds until the next check. */
static uint64_t expire_results(const struct space *self)
{
    const struct eviction_eval_rules rules = {.cutoff_ms = find_cutoff_ms(self, 2),
                                              .max_bytes = self->config.keep_bytes / 2};
    uint64_t part_ms = self->config.keep_ms / CHECKS_PER_RETENTION;
    if (store_let_go(self->config.store, &rules) > 0)
        return 0; /* more results may be due */
    return part_ms > 0 && part_ms < LIMITS_EVERY_MS ? part_ms : LIMITS_EVERY_MS;
}

static void warn_if_over_limit(struct space *self)
{
    struct store_stats stats;
    store_stats(self->config.store, &stats);
    bool is_over = self->config.keep_bytes > 0 && stats.needed_bytes > find_files_limit(self);
    if (is_over && !self->was_over)
        log_warn("kept_over_limit",
                 "bytes=%" PRIu64 " of assignments and unfinished evaluations are kept beside "
                 "--keep-bytes",
                 stats.needed_bytes);
    self->was_over = is_over;
}

static void on_found(void *arg, struct store_found *found, size_t count)
{
    struct space *self = arg;
    struct idle_envs idle_envs = {0};
    struct disk_space disk = measure_disk(self);
    env_store_each_idle(self->config.envs, add_idle_env, &idle_envs);
    rank_idle_envs(&idle_envs);
    warn_if_over_limit(self);
    owned_mem struct eviction_item **items =
        mem_new_array(count + idle_envs.count + 1, sizeof(struct eviction_item *));
    for (size_t i = 0; i < count; i++) {
        if (!found[i].ext && prepare_host_needs(self->config.prepare, &found[i].hash))
            found[i].thing.use = EVICTION_NEVER;
        items[i] = &found[i].thing;
    }
    for (size_t i = 0; i < idle_envs.count; i++)
        items[count + i] = &idle_envs.list[i].thing;
    struct eviction_rules rules = {.missing_bytes = self->watermark.missing_bytes,
                                   .enough_bytes = watermark_deficit(&self->watermark, &disk),
                                   .worthwhile_bytes = watermark_minimum(&disk),
                                   .expires_trees = self->config.is_worker,
                                   .max_bytes = {[EVICTION_FILES] = find_files_limit(self),
                                                 [EVICTION_TREES] = self->config.trees_max_bytes}};
    if (self->config.keep_ms)
        rules.cutoff_s = (int64_t)(find_cutoff_ms(self, 1) / 1000);
    self->freed_bytes = eviction_choose(items, count + idle_envs.count, &rules);
    remove_chosen(self, found, count, &idle_envs);
    free(idle_envs.list);
    store_after(self->config.store, on_evicted, self);
}

static void check_disk(struct space *self)
{
    uint64_t now_ms = clock_mono_ms();
    struct disk_space disk = measure_disk(self);
    uint64_t missing_bytes = watermark_check(&self->watermark, &disk, now_ms);
    if (log_state_change(self, &disk))
        notify_listeners(self);
    if (missing_bytes == 0) {
        if (now_ms < self->limits_ms || self->watermark.is_evicting)
            return;
        self->limits_ms = now_ms + expire_results(self);
        self->watermark.is_evicting = true;
    }
    store_survey(self->config.store, self->trees, on_found, self);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    check_disk(arg);
}

/* ---- interface ------------------------------------------------------------------------------- */

/* Points by hand count only while there are criteria. */
static bool has_marking(const struct doc *review)
{
    struct criteria criteria;
    return criteria_find(&criteria, review) || review_count_marks(review) > 0;
}

struct space *space_new(const struct space_config *config)
{
    struct space *self = mem_new(sizeof *self);
    self->config = *config;
    if (config->is_worker && config->keep_ms == 0)
        self->config.keep_ms = WORKER_KEEP_MS;
    if (self->config.keep_ms == 0 && config->keep_bytes == 0)
        store_keep_classes(config->store, has_marking);
    self->trees = mem_printf("%s/cache", config->data);
    /* The first expiry is delayed, because the clock of a machine that has just started may be
     * wrong. */
    self->limits_ms = clock_mono_ms() + (config->keep_ms > 0 && config->keep_ms < LIMITS_EVERY_MS
                                             ? config->keep_ms
                                             : LIMITS_EVERY_MS);
    self->timer = event_new(config->base, -1, EV_PERSIST, on_timer, self);
    event_add(self->timer, &(struct timeval){.tv_sec = CHECK_EVERY_MS / 1000});
    return self;
}

void space_free(struct space *self)
{
    if (!self)
        return;
    event_free(self->timer);
    free(self->trees);
    free(self);
}

bool space_is_short(const struct space *self) { return self->watermark.is_short; }

bool space_request(struct space *self, uint64_t bytes)
{
    struct disk_space disk = measure_disk(self);
    if (watermark_request(&self->watermark, &disk, bytes))
        return true;
    check_disk(self);
    return false;
}

void space_add_listener(struct space *self, space_listener_fn *fn, void *arg)
{
    assert(self->listener_count < LISTENERS_MAX);
    self->listeners[self->listener_count++] = (struct listener){.fn = fn, .arg = arg};
}
