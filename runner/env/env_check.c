/* Checks installed environments against their manifests (lists of checksums) in a helper process,
 * and retires damaged ones.
 *
 * Several entries of the store may share one folder; `home` is the entry that owns it. A ticket is
 * a request that waits for an environment. */
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/env/env_inner.h"

#include <assert.h>
#include <string.h>

#define CHECK_NICE 5
#define REPORT_MAX ((size_t)8 * ERR_TEXT_MAX) /* an error's text, escaped */

/* Marks all entries that use the folder as damaged, and moves waiting requests to new entries.
 * Projects that already use the folder keep it; env_disk_evict() removes it after the last one. */
static void mark_damaged(struct env_store *self, struct entry *home, const char *damage)
{
    log_warn("env_damaged", "%s", damage);
    for (size_t i = 0; i < self->entry_count; i++)
        if (env_entry_home(self->entries[i]) == home)
            self->entries[i]->env.is_damaged = true;
    self->cache_until_ms = 0;
    env_ask_again(self, home);
}

/* Fails the requests that wait for a check that gave no result. The folder is not condemned, and
 * the next request repeats the check. */
static void fail_waiting_requests(struct env_store *self, struct entry *home, const char *why)
{
    log_warn("env_not_checked", "key=%.12s %s", home->key, why);
    for (struct env_ticket *ticket = self->tickets; ticket; ticket = ticket->next) {
        if (home->is_checked || !env_ticket_is_for(ticket, home))
            continue;
        ticket->entry = NULL;
        ticket->blame = BLAME_CLUSTER;
        err_set(&ticket->refusal, ERR_UNAVAILABLE, "checking the environment: %s", why);
    }
}

static void on_checked(void *arg, struct child_result *result)
{
    struct entry *home = arg;
    struct env_store *self = home->store;
    struct env_check check = home->check;
    owned_json *report = json_in_parse(buf_str(&result->out), result->out.len, NULL);
    const char *damage = json_in_str(report, "damage", NULL);
    home->check = (struct env_check){0};
    home->used--;
    if (json_in_bool(report, "adopted", false))
        log_info("env_adopted", "key=%.12s", home->key);
    if (!report)
        fail_waiting_requests(self, home,
                              result->err.len > 0 ? buf_str(&result->err) : result->text);
    else if (damage)
        mark_damaged(self, home, damage);
    else
        home->is_checked = true;
    env_kick(self);
    if (check.done)
        check.done(check.arg, (uint64_t)json_in_int(report, "bytes", 0));
}

bool env_check_start(struct env_store *self, struct entry *home)
{
    assert(home->state == ENTRY_READY && !home->home);
    if (home->check.child || home->env.is_damaged)
        return false;
    struct err err = ERR_INIT;
    const char *const argv[] = {self->config.self, "--helper", "env", "check", home->dir, NULL};
    const struct child_spec spec = {.argv = argv,
                                    .out = {.kind = CHILD_COLLECT, .head_bytes = REPORT_MAX},
                                    .err = {.kind = CHILD_COLLECT, .head_bytes = ERR_TEXT_MAX},
                                    .limits = {.wall_ms = self->config.build_wall_ms},
                                    .nice = CHECK_NICE};
    home->check.child = child_start(self->base, &spec, on_checked, home, &err);
    if (!home->check.child) {
        fail_waiting_requests(self, home, err.text);
        return false;
    }
    home->used++;
    return true;
}

bool env_store_check(struct env_store *self, const char *key, cache_checked_fn *done, void *arg)
{
    struct entry *entry = env_entry_find(self, key);
    if (!entry || entry->state != ENTRY_READY || entry->home || !env_check_start(self, entry))
        return false;
    entry->check.done = done;
    entry->check.arg = arg;
    return true;
}

bool env_store_is_checking(const struct env_store *self, const char *key)
{
    const struct entry *entry = env_entry_find(self, key);
    return entry && entry->check.child;
}

void env_store_distrust(struct env_store *self)
{
    self->cache_until_ms = 0;
    for (size_t i = 0; i < self->entry_count; i++) {
        self->entries[i]->is_checked = false;
        self->entries[i]->until_ms = 0;
    }
}

void env_store_note_no_start(struct env_store *self, const struct env *env)
{
    if (*env->pytest_version == '\0') /* a mirror, whose project may bring its own pytest */
        return;
    log_warn("env_cannot_start", "key=%.12s", env->key);
    for (size_t i = 0; i < self->entry_count; i++)
        if (strcmp(env_entry_home(self->entries[i])->key, env->key) == 0)
            self->entries[i]->env.cannot_start = true;
}
