#include "node/space/space.h"

#include "node/space/room.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

#define LOOK_EVERY_MS   1000
#define LIMITS_EVERY_MS 600000 /* a large store takes a while to look through */
#define LIMITS_PART     10     /* of the time for which something is kept, where that is short */
#define LISTENERS_MAX   2
#define WORKER_KEEP_MS  3600000
#define DAY_S           86400

struct listener {
    space_room_fn *fn;
    void *arg;
};

struct space {
    struct space_config config;
    char *trees;
    struct room room;
    uint64_t missing_bytes; /* what the survey is for */
    uint64_t gone_bytes;    /* what came of it */
    uint64_t limits_ms;     /* when the limits are looked at next */
    bool was_short;
    bool was_over; /* the files that cannot be evicted exceed the limit of the others */
    struct event *timer;
    struct listener listeners[LISTENERS_MAX];
    size_t listener_count;
};

/* Where the files run out before the bytes do, there is as little room. */
static struct room_disk measure(const struct space *self)
{
    struct statvfs disk;
    if (statvfs(self->config.data, &disk) || disk.f_blocks == 0)
        return (struct room_disk){.free_bytes = UINT64_MAX};
    uint64_t total = (uint64_t)disk.f_blocks * disk.f_frsize;
    uint64_t free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (disk.f_files > 0) {
        uint64_t by_files =
            (uint64_t)((double)total * (double)disk.f_favail / (double)disk.f_files);
        free_bytes = by_files < free_bytes ? by_files : free_bytes;
    }
    return (struct room_disk){.total_bytes = total, .free_bytes = free_bytes};
}

static void tell(const struct space *self)
{
    for (size_t i = 0; i < self->listener_count; i++)
        self->listeners[i].fn(self->listeners[i].arg);
}

/* Returns whether that is news. */
static bool note_state(struct space *self, const struct room_disk *disk)
{
    if (self->room.is_short == self->was_short)
        return false;
    self->was_short = self->room.is_short;
    if (self->was_short)
        log_warn("disk_short",
                 "free=%" PRIu64 " needed=%" PRIu64
                 " nothing more can be deleted: the node takes no "
                 "work until there is room",
                 disk->free_bytes, 2 * room_least(disk));
    else
        log_info("disk_has_room", "free=%" PRIu64, disk->free_bytes);
    return true;
}

/* ---- giving back ----------------------------------------------------------------------------- */

static void look(struct space *self);

static void on_gone(void *arg)
{
    struct space *self = arg;
    struct room_disk disk = measure(self);
    if (self->missing_bytes > 0)
        room_collected(&self->room, &disk, self->gone_bytes, clock_mono_ms());
    self->room.is_collecting = false;
    if (self->gone_bytes > 0)
        log_info("disk_given_back", "bytes=%" PRIu64 " free=%" PRIu64, self->gone_bytes,
                 disk.free_bytes);
    (void)note_state(self, &disk);
    if (self->room.asked_bytes > 0) /* meanwhile: who waits for that hears of the next time */
        look(self);
    if (!self->room.is_collecting)
        tell(self);
}

struct idle {
    struct keep_thing thing;
    char key[HASH_HEX];
};

struct idles {
    struct idle *list;
    size_t count, room;
};

static void add_idle(void *arg, const char *key, uint64_t bytes, uint64_t used_ms)
{
    struct idles *self = arg;
    self->list = mem_grow(self->list, &self->room, self->count + 1, sizeof *self->list);
    struct idle *idle = &self->list[self->count++];
    idle->thing = (struct keep_thing){
        .group = KEEP_ENVIRONMENTS, .bytes = bytes, .used_s = (int64_t)(used_ms / 1000)};
    (void)snprintf(idle->key, sizeof idle->key, "%s", key);
}

/* One that was used today is about to be used again. The last one stays: without any, a node that
 * has room again cannot work before it has installed another. */
static void rate(struct idles *idles)
{
    struct idle *last = NULL;
    int64_t today_s = (int64_t)(clock_wall_ms() / 1000) - DAY_S;
    for (size_t i = 0; i < idles->count; i++) {
        struct idle *idle = &idles->list[i];
        idle->thing.use = idle->thing.used_s < today_s ? KEEP_INSTALLED : KEEP_LATEST;
        if (!last || idle->thing.used_s > last->thing.used_s)
            last = idle;
    }
    if (last)
        last->thing.use = KEEP_NEEDED;
}

static void remove_chosen(struct space *self, const struct store_found *found, size_t count,
                          const struct idles *idles)
{
    store_drop_blobs(self->config.store, found, count);
    for (size_t i = 0; i < count; i++)
        if (!found[i].ext && found[i].thing.goes)
            prepare_host_forget(self->config.prepare, &found[i].hash);
    for (size_t i = 0; i < idles->count; i++)
        if (idles->list[i].thing.goes)
            env_store_evict(self->config.envs, idles->list[i].key);
}

/* ---- limits ---------------------------------------------------------------------------------- */

/* By the wall clock: what is older than so many times the time for which things are kept. */
static uint64_t before(const struct space *self, uint64_t times)
{
    uint64_t now_ms = clock_wall_ms(), kept_ms = times * self->config.keep_ms;
    return self->config.keep_ms && now_ms > kept_ms ? now_ms - kept_ms : 0;
}

static uint64_t files_max(const struct space *self)
{
    struct store_stats stats;
    uint64_t most = self->config.keep_bytes;
    store_stats(self->config.store, &stats);
    if (most == 0)
        return self->config.files_max_bytes;
    return most > stats.documents_bytes ? most - stats.documents_bytes : 1;
}

/* Results may take half of all, so that there is room for the files of what comes. Returns how long
 * that is good for. */
static uint64_t limit_results(const struct space *self)
{
    const struct keep_run_rules rules = {.old_ms = before(self, 2),
                                         .most_bytes = self->config.keep_bytes / 2};
    uint64_t part_ms = self->config.keep_ms / LIMITS_PART;
    if (store_let_go(self->config.store, &rules) > 0)
        return 0; /* there may be more */
    return part_ms > 0 && part_ms < LIMITS_EVERY_MS ? part_ms : LIMITS_EVERY_MS;
}

static void note_needed(struct space *self)
{
    struct store_stats stats;
    store_stats(self->config.store, &stats);
    bool is_over = stats.needed_bytes > files_max(self);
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
    struct idles idles = {0};
    struct room_disk disk = measure(self);
    env_store_each_idle(self->config.envs, add_idle, &idles);
    rate(&idles);
    note_needed(self);
    owned_mem struct keep_thing **things =
        mem_new_array(count + idles.count + 1, sizeof(struct keep_thing *));
    for (size_t i = 0; i < count; i++) {
        if (!found[i].ext && prepare_host_needs(self->config.prepare, &found[i].hash))
            found[i].thing.use = KEEP_NEEDED;
        things[i] = &found[i].thing;
    }
    for (size_t i = 0; i < idles.count; i++)
        things[count + i] = &idles.list[i].thing;
    struct keep_rules rules = {
        .missing_bytes = self->missing_bytes,
        .enough_bytes = room_lacking(&disk),
        .expires_trees = self->config.is_worker,
        .most_bytes = {
            [KEEP_FILES] = files_max(self), [KEEP_TREES] = self->config.trees_max_bytes}};
    if (self->config.keep_ms)
        rules.old_s = (int64_t)(before(self, 1) / 1000);
    self->gone_bytes = keep_choose(things, count + idles.count, &rules);
    remove_chosen(self, found, count, &idles);
    free(idles.list);
    store_after(self->config.store, on_gone, self);
}

static void look(struct space *self)
{
    uint64_t now_ms = clock_mono_ms();
    struct room_disk disk = measure(self);
    self->missing_bytes = room_look(&self->room, &disk, now_ms);
    if (note_state(self, &disk))
        tell(self);
    if (self->missing_bytes == 0) {
        if (now_ms < self->limits_ms || self->room.is_collecting)
            return;
        self->limits_ms = now_ms + limit_results(self);
        self->room.is_collecting = true;
    }
    store_survey(self->config.store, self->trees, on_found, self);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    look(arg);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct space *space_new(const struct space_config *config)
{
    struct space *self = mem_new(sizeof *self);
    self->config = *config;
    if (config->is_worker && config->keep_ms == 0)
        self->config.keep_ms = WORKER_KEEP_MS;
    self->trees = mem_printf("%s/cache", config->data);
    /* Not at once: the clock of a machine that has just started may be wrong. */
    self->limits_ms = clock_mono_ms() + (config->keep_ms > 0 && config->keep_ms < LIMITS_EVERY_MS
                                             ? config->keep_ms
                                             : LIMITS_EVERY_MS);
    self->timer = event_new(config->base, -1, EV_PERSIST, on_timer, self);
    event_add(self->timer, &(struct timeval){.tv_sec = LOOK_EVERY_MS / 1000});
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

bool space_is_short(const struct space *self) { return self->room.is_short; }

bool space_has(struct space *self, uint64_t bytes)
{
    struct room_disk disk = measure(self);
    if (room_has(&self->room, &disk, bytes))
        return true;
    look(self);
    return false;
}

void space_on_room(struct space *self, space_room_fn *fn, void *arg)
{
    assert(self->listener_count < LISTENERS_MAX);
    self->listeners[self->listener_count++] = (struct listener){.fn = fn, .arg = arg};
}
