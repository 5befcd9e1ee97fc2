/* units: decides which cache folders DIR/<unit> may be used, and removes damaged or evicted ones. A
 * unit holds one project's unpacked files and the outputs derived from them, each with a manifest
 * of checksums.
 *
 *   unknown ── first use or sweep ──> CHECKING ──> TRUSTED ── later check fails  ──> CONDEMNED
 *
 * A folder that fails its first check is removed at once, as its users are still waiting. It is
 * removed as a whole, because its outputs are made from each other. A condemned folder stays until
 * its last user has left, and new preparations get another name meanwhile.
 *
 * One thread writes and checks all manifests, in order, and no preparation waits for the
 * writing. */
#include "node/prepare/units.h"

#include "node/pool.h"
#include "proto/base/byid.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"

#include <assert.h>
#include <event2/event.h>
#include <string.h>
#include <unistd.h>

/* Limits the bytes hashed for a manifest, since a job could fill its output with sparse files. A
 * larger output is rebuilt after each start. */
#define OUTPUT_MAX_BYTES ((uint64_t)4 << 30)

enum unit_state { UNIT_CHECKING, UNIT_TRUSTED, UNIT_CONDEMNED };

struct unit {
    uint64_t id; /* the hash of its path */
    enum unit_state state;
    unsigned tasks;    /* the number of its queued or running tasks */
    bool has_manifest; /* a task has seen the manifest of its tree */
};

/* Work for the thread: writing one manifest, or checking a whole unit. */
struct task {
    struct pool_job job;
    struct prepare_host *host;
    struct unit *unit;
    char *dir;
    char *output; /* the output that gets a manifest; NULL in a check of `dir` */
    char *origin; /* an earlier output that shares files with `output`; or NULL */
    cache_checked_fn *done;
    void *arg;
    uint64_t bytes;
    bool has_manifest;
    int rc;
    struct err err;
};

/* ---- the table ------------------------------------------------------------------------------- */

static struct unit *find_unit(const struct prepare_host *self, const char *dir)
{
    return byid_find(self->units, self->unit_count, hash_u64(dir, strlen(dir)));
}

static struct unit *add_unit(struct prepare_host *self, const char *dir, enum unit_state state)
{
    struct unit *unit = mem_new(sizeof *unit);
    *unit = (struct unit){.id = hash_u64(dir, strlen(dir)), .state = state};
    self->units = byid_add(self->units, &self->unit_count, &self->unit_capacity, unit);
    return unit;
}

static void drop_unit(struct prepare_host *self, struct unit *unit_owned)
{
    assert(unit_owned->tasks == 0);
    byid_remove(self->units, &self->unit_count, unit_owned->id);
    free(unit_owned);
}

static char *make_unit_path(const struct prepare_host *self, const struct hash *name)
{
    char hex[HASH_HEX];
    return mem_printf("%s/%s", self->dir, hash_hex(name, hex));
}

/* Returns the unit's folder that contains `output`, owned; NULL for the data of a service. */
static char *find_enclosing_unit(const struct prepare_host *self, const char *output)
{
    if (str_starts_with(output, self->services_dir))
        return NULL;
    return mem_strndup(output, strlen(self->dir) + HASH_HEX);
}

static bool is_condemned(const struct prepare_host *self, const char *dir)
{
    const struct unit *unit = find_unit(self, dir);
    return unit && unit->state == UNIT_CONDEMNED;
}

/* ---- users ----------------------------------------------------------------------------------- */

static bool is_held_by(const struct prepare_work *work, const char *dir)
{
    for (size_t i = 0; i < work->units.count; i++)
        if (strcmp(work->units.items[i], dir) == 0)
            return true;
    return false;
}

static bool is_in_use(const struct prepare_host *self, const char *dir)
{
    for (const struct prepare_work *work = self->works; work; work = work->next)
        if (is_held_by(work, dir))
            return true;
    return false;
}

static void remove_if_due(struct prepare_host *self, const char *dir)
{
    struct unit *unit = find_unit(self, dir);
    if (!unit || unit->state != UNIT_CONDEMNED || unit->tasks > 0 || is_in_use(self, dir))
        return;
    prepare_remove(self, dir);
    if (!file_exists(dir))
        drop_unit(self, unit);
}

char *units_hold(struct prepare_work *work, struct hash name)
{
    char *dir = make_unit_path(work->host, &name);
    remove_if_due(work->host, dir);
    while (!is_held_by(work, dir) && is_condemned(work->host, dir)) {
        name = hash_of(name.bytes, HASH_BYTES);
        free(dir);
        dir = make_unit_path(work->host, &name);
    }
    if (!is_held_by(work, dir))
        opt_list_add(&work->units, dir);
    return dir;
}

void units_release(struct prepare_work *work)
{
    struct opt_list held = work->units;
    work->units = (struct opt_list){0};
    for (size_t i = 0; i < held.count; i++)
        remove_if_due(work->host, held.items[i]);
    opt_list_fini(&held);
}

void units_remove_layer(struct prepare_host *self, const char *layer)
{
    owned_mem char *dir = find_enclosing_unit(self, layer);
    owned_mem char *manifest = cache_manifest_path(layer);
    const struct unit *unit = find_unit(self, dir);
    if (unit && unit->tasks > 0)
        return;
    for (const struct prepare_work *work = self->works; work; work = work->next)
        for (size_t i = 0; i < work->above.count; i++)
            if (strcmp(work->above.items[i], layer) == 0)
                return;
    prepare_remove(self, layer);
    (void)unlink(manifest);
}

bool units_are_damaged(const struct prepare_work *work)
{
    for (size_t i = 0; i < work->units.count; i++)
        if (is_condemned(work->host, work->units.items[i]))
            return true;
    return false;
}

bool prepare_host_needs(const struct prepare_host *self, const struct hash *tree)
{
    owned_mem char *dir = make_unit_path(self, tree);
    return is_in_use(self, dir);
}

void prepare_host_forget(struct prepare_host *self, const struct hash *tree)
{
    owned_mem char *dir = make_unit_path(self, tree);
    if (is_in_use(self, dir))
        return;
    struct unit *unit = find_unit(self, dir);
    if (unit)
        unit->state = UNIT_CONDEMNED;
    else
        prepare_remove(self, dir);
    remove_if_due(self, dir);
}

/* ---- manifests ------------------------------------------------------------------------------- */

/* Runs in the thread. */
static bool run_task(struct pool_job *job)
{
    struct task *task = (struct task *)job;
    task->rc = task->output
                   ? cache_manifest_derive(task->output, task->origin, OUTPUT_MAX_BYTES, &task->err)
                   : cache_verify_tree(task->dir, &task->bytes, &task->err);
    owned_mem char *manifest = mem_printf("%s/src" CACHE_MANIFEST_EXT, task->dir);
    task->has_manifest = file_exists(manifest);
    return false;
}

/* Ends the first check, and wakes the preparations that wait for it. Any error removes the folder:
 * unpacking is cheap, so a second check is not worthwhile. */
static void end_first_check(struct prepare_host *self, const struct task *task)
{
    if (task->rc)
        prepare_remove(self, task->dir);
    task->unit->state = task->rc && file_exists(task->dir) ? UNIT_CONDEMNED : UNIT_TRUSTED;
    for (struct prepare_work *work = self->works; work; work = work->next) {
        if (work->state != PREPARE_CHECKING || !is_held_by(work, task->dir))
            continue;
        work->state = PREPARE_DUE;
        event_active(work->wake, EV_TIMEOUT, 0);
    }
    if (!is_in_use(self, task->dir))
        drop_unit(self, task->unit);
}

static void end_check(struct prepare_host *self, const struct task *task)
{
    if (task->rc == ERR_CORRUPT)
        log_warn("tree_damaged", "%s", task->err.text);
    if (task->unit->state == UNIT_CHECKING)
        end_first_check(self, task);
    else if (task->rc == ERR_CORRUPT)
        task->unit->state = UNIT_CONDEMNED;
}

static void on_task(struct pool_job *job)
{
    owned_mem struct task *task = (struct task *)job;
    struct prepare_host *self = task->host;
    task->unit->tasks--;
    /* A program that cleans up caches deletes the manifests too, so a vanished manifest is
     * damage. */
    if (!task->output && task->unit->has_manifest && !task->has_manifest)
        task->rc = err_set(&task->err, ERR_CORRUPT, "%s has lost its manifest", task->dir);
    task->unit->has_manifest |= task->has_manifest && task->rc == 0;
    if (!task->output)
        end_check(self, task);
    else if (task->rc)
        log_warn("manifest_not_kept", "%s", task->err.text);
    remove_if_due(self, task->dir);
    if (task->done && self->pool)
        task->done(task->arg, task->bytes);
    free(task->dir);
    free(task->output);
    free(task->origin);
}

static void submit_task(struct prepare_host *self, const char *dir, const struct task *spec)
{
    struct task *task = mem_dup(spec, sizeof *spec);
    task->job.step = run_task;
    task->job.done = on_task;
    task->host = self;
    task->dir = mem_strdup(dir);
    task->unit->tasks++;
    pool_submit(self->pool, 0, &task->job);
}

bool units_admit(struct prepare_work *work, const char *output)
{
    struct prepare_host *self = work->host;
    owned_mem char *dir = find_enclosing_unit(self, output);
    if (!dir)
        return true;
    assert(is_held_by(work, dir));
    struct unit *unit = find_unit(self, dir);
    if (!unit) {
        unit = add_unit(self, dir, file_exists(dir) ? UNIT_CHECKING : UNIT_TRUSTED);
        if (unit->state == UNIT_CHECKING)
            submit_task(self, dir, &(struct task){.unit = unit});
    }
    return unit->state != UNIT_CHECKING;
}

void units_record(struct prepare_host *self, const char *output, const char *origin)
{
    owned_mem char *dir = find_enclosing_unit(self, output);
    if (!dir)
        return;
    struct unit *unit = find_unit(self, dir);
    assert(unit && unit->state != UNIT_CHECKING);
    submit_task(self, dir,
                &(struct task){
                    .unit = unit, .output = mem_strdup(output), .origin = str_dup_or_null(origin)});
}

bool prepare_host_check(struct prepare_host *self, const struct hash *tree, cache_checked_fn *done,
                        void *arg)
{
    owned_mem char *dir = make_unit_path(self, tree);
    struct unit *unit = find_unit(self, dir);
    if (unit && unit->state != UNIT_TRUSTED)
        return false;
    unit = unit ? unit : add_unit(self, dir, UNIT_CHECKING);
    submit_task(self, dir, &(struct task){.unit = unit, .done = done, .arg = arg});
    return true;
}

void units_check(const struct prepare_work *work)
{
    for (size_t i = 0; i < work->units.count; i++) {
        struct unit *unit = find_unit(work->host, work->units.items[i]);
        if (unit && unit->state == UNIT_TRUSTED)
            submit_task(work->host, work->units.items[i], &(struct task){.unit = unit});
    }
}

void units_condemn_all(struct prepare_host *self)
{
    for (size_t i = 0; i < self->unit_count; i++)
        if (self->units[i]->state == UNIT_TRUSTED)
            self->units[i]->state = UNIT_CONDEMNED;
}
