/* prepare_host: what all preparations share, and the queue before the first half. */
#include "node/prepare/prepare_work.h"

#include "node/pool.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "runner/env/build_tools.h"
#include "runner/services/services.h"

#include <dirent.h>
#include <errno.h>
#include <event2/event.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

static void set_bare_environment(struct prepare_host *self)
{
    size_t count = 0;
    const struct python *python = env_store_pythons(self->config.envs, &count);
    for (size_t i = 0; i < python->bind_count; i++)
        self->bare_binds[i] =
            (struct job_bind){.source = python->binds[i], .target = python->binds[i]};
    self->bare_key = mem_printf("bare-%s", python->abi);
    self->bare = (struct job_environment){.key = self->bare_key,
                                          .python = python->executable,
                                          .binds = self->bare_binds,
                                          .bind_count = python->bind_count};
}

uint32_t prepare_host_services(const struct prepare_host *self)
{
    size_t count;
    const struct python *pythons = prepare_host_pythons(self, &count);
    owned_mem char *missing_tools = build_tools_find_missing(pythons, count);
    return self->config.services | (missing_tools ? 0 : SERVICE_BUILD_TOOLS);
}

const struct python *prepare_host_pythons(const struct prepare_host *self, size_t *count)
{
    return env_store_pythons(self->config.envs, count);
}

const struct job_environment *prepare_host_bare(const struct prepare_host *self)
{
    return &self->bare;
}

/* ---- folders --------------------------------------------------------------------------------- */

/* A rename, and the rest is somebody else's: what was large would block. */
void prepare_remove(struct prepare_host *self, const char *path)
{
    uint64_t random;
    rand_system(&random, sizeof random);
    owned_mem char *trash = mem_printf("%s/tree-%016" PRIx64, self->trash, random);
    if (rename(path, trash) == 0)
        self->config.remove(self->config.remove_arg, trash);
    else if (errno != ENOENT)
        log_warn("tree_not_removed", "%s: %s", path, strerror(errno));
}

/* "src.<16 hex digits>" and its like, also with ".tmp" behind: half done when the last process
 * died. */
static bool is_leftover(const char *name)
{
    size_t len = strlen(name);
    if (len > 4 && strcmp(name + len - 4, ".tmp") == 0)
        len -= 4;
    return len > 17 && name[len - 17] == '.' && strspn(name + len - 16, "0123456789abcdef") == 16;
}

static void remove_leftovers_in(struct prepare_host *self, const char *unit)
{
    DIR *folder = opendir(unit);
    for (const struct dirent *entry; folder && (entry = readdir(folder)) != NULL;) {
        owned_mem char *path = mem_printf("%s/%s", unit, entry->d_name);
        if (is_leftover(entry->d_name))
            prepare_remove(self, path);
    }
    if (folder)
        closedir(folder);
}

static void remove_leftovers(struct prepare_host *self)
{
    DIR *folder = opendir(self->dir);
    for (const struct dirent *entry; folder && (entry = readdir(folder)) != NULL;) {
        owned_mem char *unit = mem_printf("%s/%s", self->dir, entry->d_name);
        if (entry->d_name[0] != '.')
            remove_leftovers_in(self, unit);
    }
    if (folder)
        closedir(folder);
}

struct prepare_host *prepare_host_new(const struct prepare_config *config, struct err *err)
{
    if (file_make_dirs(config->dir, 0755, err))
        return NULL;
    struct pool *pool = pool_start(config->base, &(struct pool_spec){.queues = 1}, err);
    if (!pool)
        return NULL;
    struct prepare_host *self = mem_new(sizeof *self);
    self->pool = pool;
    self->config = *config;
    uint64_t *wall_ms = &self->config.limits.wall_ms;
    self->module_ms = *wall_ms;
    if (*wall_ms > PREPARE_WALL_MAX_MS)
        *wall_ms = PREPARE_WALL_MAX_MS;
    if (*wall_ms < PREPARE_WALL_MIN_MS)
        *wall_ms = PREPARE_WALL_MIN_MS;
    self->dir = mem_strdup(config->dir);
    self->program = mem_strdup(config->program);
    self->trash = mem_strdup(config->trash);
    self->services_dir = mem_printf("%s/services", config->runtime_dir);
    self->waiting_end = &self->waiting;
    if (self->config.at_once > PREPARE_AT_ONCE_MAX)
        self->config.at_once = PREPARE_AT_ONCE_MAX;
    set_bare_environment(self);
    remove_leftovers(self);
    prepare_remove(self, self->services_dir); /* of other scripts, or not synced before a crash */
    return self;
}

void prepare_host_free(struct prepare_host *self)
{
    if (!self)
        return;
    pool_stop(steal_ptr(&self->pool));
    for (size_t i = 0; i < self->unit_count; i++)
        free(self->units[i]);
    free(self->units);
    free(self->dir);
    free(self->program);
    free(self->trash);
    free(self->services_dir);
    free(self->bare_key);
    free(self);
}

/* ---- all works ------------------------------------------------------------------------------- */

void prepare_add_work(struct prepare_work *work)
{
    work->next = work->host->works;
    work->host->works = work;
}

void prepare_drop_work(struct prepare_work *work)
{
    struct prepare_work **at = &work->host->works;
    while (*at != work)
        at = &(*at)->next;
    *at = work->next;
}

/* ---- the queue ------------------------------------------------------------------------------- */

static unsigned count_places(const struct prepare_host *self)
{
    return self->config.at_once + PLACES_FURTHER;
}

static enum places_turn find_turn(const struct prepare_host *self, uint64_t submitter)
{
    size_t used = 0;
    bool holds_any = false;
    for (unsigned i = 0; i < count_places(self); i++) {
        used += self->busy[i] != NULL;
        holds_any |= self->busy[i] && self->busy[i]->submitter == submitter;
    }
    return places_turn(self->config.at_once, used, submitter, holds_any);
}

static unsigned busy_of_group(const struct prepare_host *self, uint64_t group)
{
    unsigned count = 0;
    for (unsigned i = 0; i < count_places(self); i++)
        count += self->busy[i] && self->busy[i]->group == group;
    return count;
}

static bool unpacks_to(const struct prepare_work *work, const char *unit)
{
    return strcmp(work->unit, unit) == 0 || (work->base.unit && strcmp(work->base.unit, unit) == 0);
}

static bool is_unit_busy(const struct prepare_host *self, const char *unit)
{
    for (unsigned i = 0; i < count_places(self); i++)
        if (self->busy[i] && unpacks_to(self->busy[i], unit))
            return true;
    return false;
}

/* The oldest of the group that has the fewest slots, as the dispatcher does it: a single project
 * does not wait for a class. A user without a slot goes before those. NULL if all that wait have no
 * turn, or are for trees that somebody works on. */
static struct prepare_work *choose(const struct prepare_host *self)
{
    struct prepare_work *best = NULL;
    unsigned fewest = UINT_MAX;
    for (struct prepare_work *work = self->waiting; work && fewest > 0; work = work->next_waiting) {
        enum places_turn turn = find_turn(self, work->submitter);
        unsigned count = turn == PLACES_FIRST ? 0 : 1 + busy_of_group(self, work->group);
        if (turn == PLACES_WAIT || count >= fewest || is_unit_busy(self, work->unit) ||
            (work->base.unit && is_unit_busy(self, work->base.unit)))
            continue;
        best = work;
        fewest = count;
    }
    return best;
}

static void start_waiting(struct prepare_host *self)
{
    for (unsigned slot = 0; slot < count_places(self); slot++) {
        struct prepare_work *work = self->busy[slot] ? NULL : choose(self);
        if (!work)
            continue;
        prepare_leave_queue(work);
        work->describe_slot = (int)slot;
        self->busy[slot] = work;
        event_active(work->wake, EV_TIMEOUT, 0);
    }
}

void prepare_enter_queue(struct prepare_work *work)
{
    struct prepare_host *host = work->host;
    work->is_waiting = true;
    work->next_waiting = NULL;
    *host->waiting_end = work;
    host->waiting_end = &work->next_waiting;
    start_waiting(host);
}

void prepare_leave_queue(struct prepare_work *work)
{
    struct prepare_work **at = &work->host->waiting;
    if (!work->is_waiting)
        return;
    while (*at != work)
        at = &(*at)->next_waiting;
    *at = work->next_waiting;
    if (!*at)
        work->host->waiting_end = at;
    work->is_waiting = false;
}

void prepare_give_slot_back(struct prepare_work *work)
{
    if (work->describe_slot < 0)
        return;
    work->host->busy[work->describe_slot] = NULL;
    work->describe_slot = -1;
    start_waiting(work->host);
}
