#include "runner/env/env.h"

#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/env/blame.h"
#include "runner/env/build_tools.h"
#include "runner/env/env_inner.h"
#include "runner/env/indexes.h"
#include "runner/env/list_policy.h"
#include "runner/env/packages.h"
#include "runner/env/requirements.h"

#include <stdio.h>
#include <string.h>

/* Changes when what is built from the same request changes. */
#define KEY_VERSION "4"

/* How long a failure of the cluster's is remembered at most. */
#define CLUSTER_MS 15000

void env_kick(struct env_store *self)
{
    static const struct timeval now = {0, 0};
    event_add(self->kick, &now);
}

struct entry *env_entry_find(const struct env_store *self, const char *key)
{
    for (size_t i = 0; i < self->entry_count; i++) {
        if (strcmp(self->entries[i]->key, key) == 0)
            return self->entries[i];
    }
    return NULL;
}

bool env_is_waited_for(const struct env_store *self, const struct entry *entry)
{
    for (const struct env_ticket *at = self->tickets; at != NULL; at = at->next) {
        if (env_ticket_is_for(at, entry))
            return true;
    }
    return false;
}

/* ---- builds ---- */

static void start_queued(struct env_store *self);

/* A failure of the cluster may be over soon, an index error at any moment. */
static uint64_t remembered_ms(const struct env_store *self, const struct build_result *result)
{
    if (blame_is_transient(result->reason))
        return 0;
    bool is_short = result->blame == BLAME_CLUSTER && self->config.failure_ms > CLUSTER_MS;
    return is_short ? CLUSTER_MS : self->config.failure_ms;
}

static void on_built(void *arg, const struct build_result *result)
{
    struct entry *entry = arg;
    struct env_store *self = entry->store;
    entry->build = NULL;
    self->building--;
    env_disk_remove(self, entry->work);
    omitted_copy(&entry->omitted, &result->omitted);
    if (result->is_elsewhere) {
        env_same_take(self, entry);
    } else if (result->is_done) {
        entry->bytes = result->bytes;
        entry->is_portable = result->is_portable;
        entry->is_checked = true;
        snprintf(entry->pytest, sizeof entry->pytest, "%s", result->pytest_version);
        env_entry_fill(self, entry, entry->python);
        env_entry_touch(entry);
        log_info("env_built", "key=%.12s ms=%llu bytes=%llu pytest=%s", entry->key,
                 (unsigned long long)(clock_mono_ms() - entry->queued_ms),
                 (unsigned long long)entry->bytes, entry->pytest);
        self->stats.built++;
        histogram_add(&self->stats.build, (clock_mono_ms() - entry->queued_ms) * 1000);
        env_same_tell(self, entry);
    } else {
        env_disk_remove(self, entry->dir);
        entry->state = ENTRY_FAILED;
        entry->blame = result->blame;
        entry->reason = result->reason;
        entry->message = mem_strdup(result->message);
        entry->log = mem_strdup(result->log);
        entry->compared = result->compared != NULL ? mem_strdup(result->compared) : NULL;
        entry->until_ms = clock_mono_ms() + remembered_ms(self, result);
        log_info("env_failed", "key=%.12s reason=%s", entry->key, entry->reason);
        self->stats.failed[entry->blame] += strcmp(entry->reason, ENV_OTHER_PYTHON) != 0;
        env_same_tell(self, entry);
    }
    self->is_cache_size_due |= self->uv != NULL;
    start_queued(self);
    env_disk_bound_cache(self);
    env_kick(self);
}

static void start_build(struct env_store *self, struct entry *entry)
{
    struct err err = ERR_INIT;
    const struct build_spec spec = {
        .config = &self->config,
        .settings = &self->settings,
        .reach = &self->reach,
        .python = entry->python,
        .uv = self->uv,
        .key = entry->key,
        .dir = entry->dir,
        .work = entry->work,
        .cache = self->cache,
        .pyc = self->pyc,
        .turn = &self->turn,
        .requirements = entry->wish.requirements,
        .constraints = entry->wish.constraints,
        .indexes = entry->wish.indexes,
        .content = entry->content,
        .needs_all = entry->wish.needs_all,
        .leave_out = entry->wish.leave_out,
        .as_of = entry->wish.as_of,
        .overrides = entry->wish.overrides,
        .fixed = entry->wish.fixed,
        .preferred = entry->wish.preferred,
        .declared = entry->wish.declared,
        .is_resolved = entry->wish.is_resolved,
        .mirror = entry->wish.mirror,
        .other_pythons = entry->wish.other_pythons,
        .chosen = env_same_chosen,
    };
    env_disk_expire_cache(self);
    entry->state = ENTRY_BUILDING;
    self->building++;
    if (self->uv != NULL && spec.leave_out == NULL && requirements_are_exact(spec.requirements) &&
        env_same_chosen(entry, spec.requirements)) {
        on_built(entry, &(struct build_result){.is_elsewhere = true});
        return;
    }
    entry->build = build_start(self->base, &spec, on_built, entry, &err);
    if (entry->build == NULL)
        on_built(entry, &(struct build_result){.blame = BLAME_CLUSTER,
                                               .reason = "environment",
                                               .message = err.text,
                                               .log = ""});
}

static bool waits_in(const struct env_ticket *ticket, enum entry_state state)
{
    return ticket->entry != NULL && env_entry_home(ticket->entry)->state == state;
}

/* Returns the entry to build now, or NULL. */
static struct entry *choose_queued(const struct env_store *self)
{
    size_t count = self->entry_count;
    for (const struct env_ticket *at = self->tickets; at != NULL; at = at->next)
        count++;
    owned_mem struct turns_request *requests = mem_new_array(count + 1, sizeof *requests);
    owned_mem struct entry **entries = mem_new_array(count + 1, sizeof *entries);
    count = 0;
    for (const struct env_ticket *at = self->tickets; at != NULL; at = at->next) {
        if (!waits_in(at, ENTRY_QUEUED) && !waits_in(at, ENTRY_BUILDING))
            continue;
        struct entry *entry = entries[count] = env_entry_home(at->entry);
        requests[count++] = (struct turns_request){.user = at->user,
                                                   .is_building = entry->state == ENTRY_BUILDING,
                                                   .queued_ms = entry->queued_ms};
    }
    for (size_t i = 0; i < self->entry_count; i++) { /* The node's own builds have no ticket. */
        if (self->entries[i]->state != ENTRY_QUEUED)
            continue;
        entries[count] = self->entries[i];
        requests[count++] = (struct turns_request){.queued_ms = self->entries[i]->queued_ms};
    }
    size_t chosen = turns_choose(requests, count, self->config.builds_max, self->building);
    return chosen < count ? entries[chosen] : NULL;
}

static void start_queued(struct env_store *self)
{
    for (struct entry *entry; (entry = choose_queued(self)) != NULL;)
        start_build(self, entry);
}

/* ---- requests ---- */

static void answer(struct env_store *self, struct env_ticket *ticket)
{
    struct entry *entry = ticket->entry;
    env_done_fn *done = ticket->done;
    void *arg = ticket->arg;
    bool waited = ticket->waited;
    bool is_aged = ticket->is_aged;
    struct err refusal = ticket->refusal;
    enum blame blame = ticket->blame;
    env_wish_fini(&ticket->wish);
    free(ticket);
    if (entry == NULL) {
        const struct env_failure failure = {.blame = blame,
                                            .reason = err_name(&refusal),
                                            .message = refusal.text,
                                            .log = ""};
        done(arg, NULL, &failure);
    } else if (entry->state == ENTRY_READY) {
        env_entry_home(entry)->used++;
        entry->held++;
        entry->env.hit = !waited;
        entry->env.is_aged = is_aged;
        env_entry_touch(entry);
        env_disk_evict(self);
        done(arg, &entry->env, NULL);
    } else {
        owned_mem char *message = mem_strdup(entry->message);
        owned_mem char *log = mem_strdup(entry->log);
        owned_mem char *compared = entry->compared != NULL ? mem_strdup(entry->compared) : NULL;
        const struct env_failure failure = {.blame = entry->blame,
                                            .reason = entry->reason,
                                            .message = message,
                                            .log = log,
                                            .compared = compared};
        done(arg, NULL, &failure);
    }
}

static struct entry *own_entry(struct env_store *self, struct env_ticket *ticket);

static bool lacks_exactly(const struct entry *entry, const char *lines)
{
    return lines != NULL && strcmp(buf_str(&entry->omitted.lines), lines) == 0;
}

bool env_entry_has_versions(const struct entry *entry, const char *versions)
{
    owned_buf installed = BUF_INIT;
    packages_list_pins(&entry->env, &installed);
    return requirements_pins_agree(buf_str(&installed), versions);
}

/* A request with `leave_out` or `versions` first takes the entry that all requests for its lists
 * share. Returns whether that entry has come to another result, so that the request needs its own
 * build. */
static bool needs_own_build(const struct env_ticket *ticket)
{
    const struct entry *entry = ticket->entry;
    const char *lines = ticket->wish.leave_out;
    const char *versions = ticket->wish.versions;
    if (lines == NULL && versions != NULL)
        lines = "";
    if (entry == NULL || lines == NULL || entry->wish.leave_out != NULL)
        return false;
    if (entry->state == ENTRY_FAILED)
        return entry->blame != BLAME_CLUSTER || *lines != '\0' ||
               (versions != NULL && !blame_is_transient(entry->reason));
    return entry->state == ENTRY_READY &&
           (!lacks_exactly(entry, lines) ||
            (versions != NULL && !env_entry_has_versions(entry, versions)));
}

/* Likewise, that entry may have been built for a request with other `other_pythons`. That makes no
 * difference if all packages came as wheels. */
static bool needs_own_choice(const struct env_ticket *ticket)
{
    const struct entry *entry = ticket->entry;
    const char *others = ticket->wish.other_pythons;
    if (entry == NULL || ticket->wish.has_own_choice ||
        strcmp(entry->wish.other_pythons != NULL ? entry->wish.other_pythons : "", others) == 0)
        return false;
    if (entry->state == ENTRY_FAILED)
        return *others != '\0' || strcmp(entry->reason, ENV_OTHER_PYTHON) == 0;
    return entry->state == ENTRY_READY && *others != '\0' &&
           !(env_entry_home(ticket->entry)->is_portable && lacks_exactly(entry, ""));
}

static bool needs_check(const struct env_ticket *ticket)
{
    return ticket->entry != NULL && ticket->entry->state == ENTRY_READY &&
           !env_entry_home(ticket->entry)->is_checked;
}

/* Takes the first ticket that has its answer, from the list. */
static struct env_ticket *take_answered(struct env_store *self)
{
    for (struct env_ticket **at = &self->tickets; *at != NULL; at = &(*at)->next) {
        struct env_ticket *ticket = *at;
        bool is_own_build = needs_own_build(ticket);
        if (is_own_build || needs_own_choice(ticket)) {
            ticket->wish.has_own_choice |= !is_own_build;
            ticket->entry = own_entry(self, ticket);
            ticket->waited |= ticket->entry->state != ENTRY_READY;
            env_kick(self);
        }
        if (needs_check(ticket)) {
            env_check_start(self, env_entry_home(ticket->entry));
            if (ticket->entry != NULL)
                continue;
        }
        if (env_renew_holds(self, ticket))
            continue;
        if (ticket->entry == NULL || ticket->entry->state == ENTRY_READY ||
            ticket->entry->state == ENTRY_FAILED) {
            *at = ticket->next;
            return ticket;
        }
    }
    return NULL;
}

void env_on_kick(evutil_socket_t fd, short events, void *arg)
{
    struct env_store *self = arg;
    struct env_ticket *ticket;
    (void)fd;
    (void)events;
    start_queued(self);
    while ((ticket = take_answered(self)) != NULL)
        answer(self, ticket);
}

void env_identity(const struct env_store *self, const struct python *python,
                  const struct wish *wish, struct buf *out)
{
    buf_printf(out, "env " KEY_VERSION "\n%s\n%s\n%s\n%s\n%s\n%s\n", python->abi, python->version,
               python->executable, python->platform, self->uv != NULL ? "uv" : "pip",
               self->config.runtime_dir != NULL ? ENV_ROOT : self->config.dir);
    buf_printf(out, "index:\n%s%s", self->settings.index, wish->indexes);
    /* A cached environment without this line may have a namesake of a private package. */
    if (*wish->indexes != '\0' || strchr(self->settings.index, '@') != NULL)
        buf_puts(out, "refusals count\n");
    /* Such an environment may lack dependencies, so it must not serve a plain list of its pins. */
    if (wish->is_resolved || *wish->overrides != '\0')
        buf_printf(out, "resolved: %d\noverrides:\n%s", wish->is_resolved, wish->overrides);
    if (wish->mirror != NULL)
        buf_printf(out, "mirror: %s\n", wish->mirror);
}

void env_make_key(const struct env_store *self, const struct wish *wanted,
                  const struct python *python, char hex[HASH_HEX])
{
    owned_buf text = BUF_INIT;
    env_identity(self, python, wanted, &text);
    buf_printf(&text, "requirements:\n%sconstraints:\n%s", wanted->requirements,
               wanted->constraints);
    buf_puts(&text, wanted->needs_all ? "strict\n" : "");
    if (wanted->leave_out != NULL)
        buf_printf(&text, "leave out:\n%s", wanted->leave_out);
    if (*wanted->preferred != '\0')
        buf_printf(&text, "fixed:\n%spreferred:\n%s", wanted->fixed, wanted->preferred);
    if (*wanted->declared != '\0')
        buf_printf(&text, "declared:\n%s", wanted->declared);
    if (wanted->as_of != NULL)
        buf_printf(&text, "as of %s\n", wanted->as_of);
    if (wanted->generation > 0)
        buf_printf(&text, "generation %llu\n", (unsigned long long)wanted->generation);
    if (wanted->has_own_choice)
        buf_printf(&text, "other Pythons: %s\n", wanted->other_pythons);
    /* Once the tools are installed, a build that failed without them is tried again. */
    owned_mem char *missing_tools = build_tools_find_missing(python, 1);
    if (missing_tools != NULL)
        buf_printf(&text, "without %s\n", missing_tools);
    struct hash hash = hash_of(text.data, text.len);
    hash_hex(&hash, hex);
}

int env_store_read(const struct env_store *self, const struct describe_list *list, bool needs_all,
                   struct list_texts *out, struct err *err)
{
    const struct list_policy policy = {.settings = &self->settings,
                                       .allowed_indexes = self->config.allowed_indexes,
                                       .needs_all = needs_all};
    if (self->uv == NULL && list->overrides != NULL && *list->overrides != '\0' &&
        !list->is_resolved)
        buf_puts(&out->changes, "[tool.uv] override-dependencies is ignored: the node does not have uv\n");
    return list_policy_apply(&policy, list, out, err);
}

static int read_request(const struct env_store *self, const struct env_request *request,
                        struct wish *out, struct err *err)
{
    owned_buf indexes = BUF_INIT;
    owned_buf lines = BUF_INIT;
    indexes_split(self->config.allowed_indexes,
                  request->requirements != NULL ? request->requirements : "", &indexes, &lines);
    const char *wanted = buf_str(&lines);
    out->indexes = mem_strdup(buf_str(&indexes));
    out->other_pythons = mem_strdup(request->other_pythons != NULL && self->uv != NULL ? request->other_pythons : "");
    out->needs_all = request->needs_all || request->mirror != NULL;
    out->mirror = request->mirror != NULL ? mem_strdup(request->mirror) : NULL;
    out->leave_out = request->leave_out != NULL ? mem_strdup(request->leave_out) : NULL;
    out->as_of = request->as_of != NULL ? mem_strdup(request->as_of) : NULL;
    out->versions = request->versions != NULL ? mem_strdup(request->versions) : NULL;
    out->constraints = mem_strdup(request->constraints != NULL ? request->constraints : "");
    bool adds_pytest = request->mirror == NULL && !requirements_have(wanted, "pytest");
    out->requirements = mem_printf("%s%s", wanted, adds_pytest ? "pytest\n" : "");
    out->overrides = mem_strdup(request->overrides != NULL ? request->overrides : "");
    out->fixed = mem_strdup(request->fixed != NULL ? request->fixed : "");
    out->declared =
        mem_strdup(request->declared != NULL && !out->needs_all ? request->declared : "");
    owned_buf preferred = BUF_INIT;
    requirements_put_pins(request->preferred != NULL ? request->preferred : "", &preferred);
    out->preferred = mem_strdup(buf_str(&preferred));
    int rc = requirements_check(out->requirements, err);
    out->is_resolved = rc == 0 && request->is_resolved && requirements_are_pins(out->requirements);
    if (rc == 0)
        rc = requirements_check(out->overrides, err);
    return rc == 0 ? requirements_check(out->constraints, err) : rc;
}

static int check_date(const struct env_store *self, const char *as_of, struct err *err)
{
    if (as_of == NULL || (self->uv != NULL && !self->settings.no_index))
        return 0;
    return err_refuse(err, ERR_UNAVAILABLE, ENV_NO_DATES, "packages as of %s cannot be chosen: %s",
                      as_of,
                      self->uv == NULL ? "that needs uv, and the node installs with pip"
                                       : "the node uses no package index");
}

static void forget_failures(struct env_store *self)
{
    uint64_t now = clock_mono_ms();
    for (size_t i = self->entry_count; i > 0; i--) {
        struct entry *entry = self->entries[i - 1];
        if (entry->state == ENTRY_FAILED && now >= entry->until_ms &&
            !env_is_waited_for(self, entry))
            env_entry_free(self, entry);
    }
}

/* Returns the entry under `key` that may serve, or NULL with `key` free for a build. An expired
 * entry serves only a request to leave out the same lines. While an expired or damaged entry must
 * stay, its successor has the hash of its key as a key. */
static struct entry *find_current(struct env_store *self, char key[HASH_HEX], const char *leave_out)
{
    for (struct entry *entry; (entry = env_entry_find(self, key)) != NULL;) {
        bool is_current = entry->state != ENTRY_READY || lacks_exactly(entry, leave_out) ||
                          !(omitted_is_expired(&entry->omitted, clock_wall_ms()) ||
                            entry->env.cannot_start);
        if (is_current && !entry->env.is_damaged)
            return entry;
        if (env_disk_retire(self, entry))
            break;
        struct hash next = hash_of(key, HASH_HEX - 1);
        hash_hex(&next, key);
    }
    return NULL;
}

/* `key_wish` decides the key and the build; `leave_out` is the request's. */
static struct entry *entry_of(struct env_store *self, const struct wish *key_wish,
                              const struct python *python, const char *leave_out)
{
    char key[HASH_HEX];
    env_make_key(self, key_wish, python, key);
    struct entry *entry = find_current(self, key, leave_out);
    if (entry != NULL) {
        if (entry->state == ENTRY_READY && entry->python == NULL) /* found at start */
            env_entry_fill(self, entry, python);
        return entry;
    }
    entry = env_entry_new(self, key);
    entry->state = ENTRY_QUEUED;
    entry->queued_ms = clock_mono_ms();
    entry->python = python;
    entry->wish = env_wish_copy(key_wish);
    return entry;
}

/* Returns the constraints together with the versions, owned. */
static char *join_constraints(const struct wish *wish)
{
    owned_buf pins = BUF_INIT;
    requirements_put_pins(wish->versions != NULL ? wish->versions : "", &pins);
    return mem_printf("%s%s", wish->constraints, buf_str(&pins));
}

static struct entry *own_entry(struct env_store *self, struct env_ticket *ticket)
{
    owned_mem char *without_versions = ticket->wish.constraints;
    ticket->wish.constraints = join_constraints(&ticket->wish);
    if (ticket->wish.versions != NULL)
        ticket->wish.generation = 0;
    mem_free_at(&ticket->wish.versions);
    return entry_of(self, &ticket->wish, ticket->python, ticket->wish.leave_out);
}

struct entry *env_entry_find_for(const struct env_store *self, const struct wish *wish,
                                 const struct python *python)
{
    char key[HASH_HEX];
    env_make_key(self, wish, python, key);
    return env_entry_find(self, key);
}

/* Says whether the request has its own entry already. */
static bool has_own_entry(const struct env_store *self, const struct env_ticket *ticket)
{
    struct wish own = ticket->wish;
    owned_mem char *constraints = own.constraints = join_constraints(&own);
    if (own.versions != NULL)
        own.generation = 0;
    return env_entry_find_for(self, &own, ticket->python) != NULL;
}

struct entry *env_first_entry(struct env_store *self, struct env_ticket *ticket)
{
    struct wish shared = ticket->wish;
    forget_failures(self);
    if ((shared.leave_out != NULL || shared.versions != NULL) && has_own_entry(self, ticket))
        return own_entry(self, ticket);
    shared.leave_out = NULL;
    if (ticket->has_old_versions && env_entry_find_for(self, &shared, ticket->python) == NULL)
        return own_entry(self, ticket);
    return entry_of(self, &shared, ticket->python, ticket->wish.leave_out);
}

void env_ask_again(struct env_store *self, struct entry *home)
{
    for (struct env_ticket *ticket = self->tickets; ticket != NULL; ticket = ticket->next)
        if (env_ticket_is_for(ticket, home))
            ticket->entry = NULL;
    env_disk_evict(self); /* frees the key, unless the folder is in use */
    for (struct env_ticket *ticket = self->tickets; ticket != NULL; ticket = ticket->next) {
        if (ticket->entry != NULL || ticket->refusal.code != 0)
            continue;
        ticket->entry = env_first_entry(self, ticket);
        ticket->waited = true;
    }
}

struct env_ticket *env_acquire(struct env_store *self, const struct env_request *request,
                               env_done_fn *done, void *arg)
{
    struct env_ticket *ticket = mem_new(sizeof *ticket);
    *ticket = (struct env_ticket){.store = self, .done = done, .arg = arg, .blame = BLAME_PROJECT};
    struct env_ticket **end = &self->tickets;
    while (*end != NULL)
        end = &(*end)->next;
    *end = ticket;
    ticket->user = request->user;
    ticket->python = python_find(self->pythons, self->python_count, request->python);
    if (check_date(self, request->as_of, &ticket->refusal) != 0) {
        ticket->blame = BLAME_CLUSTER;
    } else if (read_request(self, request, &ticket->wish, &ticket->refusal) == 0) {
        ticket->has_old_versions = request->has_old_versions && request->versions != NULL;
        env_renew_choose(self, request, ticket);
        ticket->entry = env_first_entry(self, ticket);
        ticket->waited = ticket->entry->state != ENTRY_READY;
        self->stats.hits += !ticket->waited;
        self->stats.misses += ticket->waited;
        log_debug("env_ask", "name=%s key=%.12s hit=%d", request->name != NULL ? request->name : "",
                  ticket->entry->key, !ticket->waited);
        start_queued(self);
    }
    env_kick(self);
    return ticket;
}

bool env_store_has_jails(const struct env_store *self) { return self->config.runtime_dir != NULL; }

bool env_must_wait(const struct env_ticket *ticket) { return ticket->waited; }

bool env_awaits_installer(const struct env_ticket *ticket)
{
    return waits_in(ticket, ENTRY_QUEUED);
}

void env_put_activity(const struct env_ticket *ticket, struct buf *out)
{
    if (waits_in(ticket, ENTRY_BUILDING))
        build_put_activity(env_entry_home(ticket->entry)->build, out);
    else if (needs_check(ticket))
        buf_puts(out, "checking the installed files");
    else if (waits_in(ticket, ENTRY_READY)) /* env_renew_holds() */
        buf_puts(out, "looking for newer versions of the packages");
}

void env_store_redact(const struct env_store *self, const char *text, struct buf *out)
{
    env_settings_redact(&self->settings, text, strlen(text), out);
}

void env_store_expect(struct env_store *self)
{
    struct wish wanted = {.needs_all = false};
    struct err err = ERR_INIT;
    if (self->entry_count > 0)
        return;
    if (read_request(self, &(struct env_request){.requirements = NULL}, &wanted, &err) == 0)
        entry_of(self, &wanted, &self->pythons[0], NULL);
    start_queued(self);
    env_wish_fini(&wanted);
}

/* Stops what nobody waits for, with what that waited for itself. */
static void drop_unwanted(struct env_store *self, struct entry *entry)
{
    while (entry != NULL && !env_is_waited_for(self, entry) && entry->state != ENTRY_READY &&
           entry->state != ENTRY_FAILED) {
        struct entry *home = entry->home;
        if (entry->build != NULL) {
            build_drop(steal_ptr(&entry->build));
            self->building--;
            env_disk_remove(self, entry->work);
            env_disk_remove(self, entry->dir);
        }
        env_entry_free(self, entry);
        entry = home;
    }
}

void env_cancel(struct env_ticket *ticket_owned)
{
    struct env_store *self = ticket_owned->store;
    struct entry *entry = ticket_owned->entry;
    struct env_ticket **at = &self->tickets;
    while (*at != ticket_owned)
        at = &(*at)->next;
    *at = ticket_owned->next;
    env_wish_fini(&ticket_owned->wish);
    free(ticket_owned);
    drop_unwanted(self, entry);
    start_queued(self);
}

const char *env_store_read_graph(struct env_store *self, const struct env *env)
{
    struct entry *entry = env_entry_find(self, env->key);
    if (entry != NULL && entry->graph.len == 0)
        packages_list_graph(env, &entry->graph);
    return entry != NULL ? buf_str(&entry->graph) : "";
}

void env_release(struct env_store *self, const struct env *env)
{
    struct entry *entry = env_entry_find(self, env->key);
    if (entry == NULL || entry->used == 0)
        return;
    entry->used--;
    for (size_t i = 0; i < self->entry_count; i++)
        self->entries[i]->held -= &self->entries[i]->env == env;
    env_entry_touch(entry);
    env_disk_evict(self);
}
