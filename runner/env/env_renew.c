/* Resolves a list of packages again when the node's choice of versions has aged.
 *
 * A *renewal* is a request of the store itself, for the same lists under a new *generation*, which
 * is part of the key. It adds an environment, and changes none. If it brings other versions,
 * lacks no package and can start pytest, later requests get that generation. A small file remembers
 * it:
 *
 *   data/envs/<key of generation 0>.choice
 *
 * Without that file, the first generation serves, and is as old as its manifest. */
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/u64.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/env_inner.h"
#include "runner/env/packages.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATIENCE_S   3  /* that requests wait for the resolver */
#define INSTALL_S    30 /* and then for the installation */
#define PAUSE_MS     ((uint64_t)60 * 60 * 1000)
#define EARLY_AGE_MS PAUSE_MS /* of a choice that is renewed in the background */
#define CHOICE_MAX   8192
#define EARLIER_MAX  256

/* The times are of the wall clock. */
struct choice {
    uint64_t generation;
    char key[HASH_HEX];    /* of its entry */
    uint64_t confirmed_ms; /* when a renewal last succeeded */
    uint64_t failed_ms;
    uint64_t earlier[EARLIER_MAX]; /* generations, the latest first, and then zeros */
};

struct renewal {
    struct renewal *next;
    struct env_store *store;
    char list[HASH_HEX]; /* as `env_ticket.renews` */
    struct choice choice;
    struct buf versions;       /* of that choice */
    struct env_ticket *ticket; /* NULL after its answer */
    const struct env *env;     /* held during its trial */
    uint64_t generation;       /* of that ticket */
    char key[HASH_HEX];        /* of its first entry */
    struct event *patience;
    bool is_installing; /* the first patience is over */
    bool is_in_background;
};

static char *choice_path(const struct env_store *self, const char *list)
{
    return mem_printf("%s/%.64s" ENV_CHOICE_EXT, self->config.dir, list);
}

static struct choice read_choice(const struct env_store *self, const char *list)
{
    owned_mem char *path = choice_path(self, list);
    owned_buf text = BUF_INIT;
    owned_json *json = file_read(path, CHOICE_MAX, &text, NULL)
                           ? NULL
                           : json_in_parse(buf_str(&text), text.len, NULL);
    struct choice choice = {.generation = (uint64_t)json_in_int(json, "generation", 0),
                            .confirmed_ms = (uint64_t)json_in_int(json, "confirmed_ms", 0),
                            .failed_ms = (uint64_t)json_in_int(json, "failed_ms", 0)};
    snprintf(choice.key, sizeof choice.key, "%s", json_in_str(json, "key", ""));
    const json_t *earlier = json_object_get(json, "earlier");
    for (size_t i = 0; i < EARLIER_MAX; i++)
        choice.earlier[i] = (uint64_t)json_integer_value(json_array_get(earlier, i));
    return choice;
}

static void write_choice(const struct env_store *self, const char *list,
                         const struct choice *choice)
{
    owned_mem char *path = choice_path(self, list);
    owned_buf text = BUF_INIT;
    struct json_out out;
    struct err err = ERR_INIT;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "generation", choice->generation);
    json_out_key_str(&out, "key", choice->key);
    json_out_key_uint(&out, "confirmed_ms", choice->confirmed_ms);
    json_out_key_uint(&out, "failed_ms", choice->failed_ms);
    json_out_key(&out, "earlier");
    json_out_open_array(&out);
    for (size_t i = 0; i < EARLIER_MAX && choice->earlier[i] > 0; i++)
        json_out_uint(&out, choice->earlier[i]);
    json_out_close_array(&out);
    json_out_close_object(&out);
    if (cache_write_file(path, text.data, text.len, 0644, &err))
        log_warn("env_note", "%s is not kept", path);
}

void env_renew_tidy(struct env_store *self, const char *name)
{
    owned_mem char *path = choice_path(self, name);
    if (str_ends_with(name, ENV_CHOICE_EXT) && !env_entry_find(self, read_choice(self, name).key))
        (void)unlink(path);
}

/* Moves the ticket to the latest generation that has its versions, if there is one. */
static void find_versions(struct env_store *self, const struct choice *choice,
                          struct env_ticket *ticket)
{
    struct wish wish = ticket->wish;
    wish.leave_out = NULL;
    wish.generation = choice->generation;
    for (size_t i = 0; i < EARLIER_MAX; wish.generation = choice->earlier[i++]) {
        struct entry *entry = env_entry_find_for(self, &wish, ticket->python);
        bool is_ready = entry && entry->state == ENTRY_READY;
        if (is_ready && !entry->python) /* found at start */
            env_entry_fill(self, entry, ticket->python);
        bool fits = is_ready && env_entry_has_versions(entry, wish.versions);
        if (fits)
            ticket->wish.generation = wish.generation;
        if (fits || wish.generation == 0)
            return;
    }
}

void env_renew_choose(struct env_store *self, const struct env_request *request,
                      struct env_ticket *ticket)
{
    struct wish first = ticket->wish;
    char list[HASH_HEX];
    if (!(request->is_fresh || request->versions) || request->mirror || request->as_of)
        return;
    first.leave_out = NULL;
    env_make_key(self, &first, ticket->python, list);
    struct choice choice = read_choice(self, list);
    ticket->wish.generation = request->is_fresh ? choice.generation : 0;
    if (request->versions && choice.generation > 0)
        find_versions(self, &choice, ticket);
    if (!request->versions && !request->leave_out && self->config.max_age_ms > 0)
        memcpy(ticket->renews, list, sizeof list);
}

static void free_renewal(struct renewal *self_owned)
{
    struct renewal **at = &self_owned->store->renewals;
    while (*at != self_owned)
        at = &(*at)->next;
    *at = self_owned->next;
    event_free(self_owned->patience);
    buf_fini(&self_owned->versions);
    free(self_owned);
}

void env_renew_fini(struct env_store *self)
{
    for (struct renewal *each = self->renewals, *next; each; each = next) {
        next = each->next;
        free_renewal(each);
    }
}

/* A failed build is part of a choice, so that later requests learn of it. */
static void put_versions(const struct env *env, struct buf *out)
{
    packages_list_pins(env, out);
    buf_puts(out, env->has_failed_build ? "after a failed build" : "");
}

/* `failure` is a word for the log, or NULL if the renewal counts. Frees `self`. */
static void end_renewal(struct renewal *self, const char *failure, bool is_changed)
{
    struct env_store *store = self->store;
    log_info("env_renewal", "key=%.12s result=%s", self->list,
             failure      ? failure
             : is_changed ? "changed"
                          : "unchanged");
    *(failure ? &self->choice.failed_ms : &self->choice.confirmed_ms) = clock_wall_ms();
    struct entry *entry = env_entry_find(store, self->key);
    if (is_changed) {
        uint64_t *earlier = self->choice.earlier;
        memmove(earlier + 1, earlier, (EARLIER_MAX - 1) * sizeof *earlier);
        earlier[0] = self->choice.generation;
        self->choice.generation = self->generation;
        memcpy(self->choice.key, self->key, sizeof self->key);
    } else if (entry && entry->state == ENTRY_READY) {
        (void)env_disk_retire(store, entry);
    }
    write_choice(store, self->list, &self->choice);
    for (struct env_ticket *ticket = store->tickets; ticket; ticket = ticket->next) {
        if (!ticket->entry || strcmp(ticket->renews, self->list) != 0)
            continue;
        *ticket->renews = '\0';
        ticket->is_aged &= failure != NULL;
        ticket->wish.generation = self->choice.generation;
        ticket->entry = env_first_entry(store, ticket);
    }
    env_kick(store);
    free_renewal(self);
}

static void on_tried(void *arg, bool is_sound)
{
    struct renewal *self = arg;
    bool starts = is_sound && !self->env->cannot_start;
    env_release(self->store, self->env);
    end_renewal(self, starts ? NULL : "no-start", starts);
}

static void on_renewed(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct renewal *self = arg;
    struct env_store *store = self->store;
    self->ticket = NULL;
    self->env = env;
    if (failure) {
        end_renewal(self, failure->reason, false);
        return;
    }
    owned_buf versions = BUF_INIT;
    put_versions(env, &versions);
    bool is_complete = *env->missing == '\0';
    if (!is_complete || strcmp(buf_str(&versions), buf_str(&self->versions)) == 0) {
        env_release(store, env);
        end_renewal(self, is_complete ? NULL : "incomplete", false);
    } else if (store->trial) {
        store->trial(store->trial_arg, env, on_tried, self);
    } else {
        on_tried(self, true);
    }
}

/* Once the versions are chosen, requests wait a while longer for them. */
static void on_impatient(evutil_socket_t fd, short events, void *arg)
{
    (void)fd, (void)events;
    struct renewal *self = arg;
    const struct entry *entry = self->ticket ? self->ticket->entry : NULL;
    self->is_in_background |=
        entry && (entry->build ? !build_has_chosen(entry->build) : entry->state == ENTRY_QUEUED);
    self->is_in_background |= self->is_installing;
    self->is_installing = true;
    if (!self->is_in_background)
        event_add(self->patience, &(struct timeval){.tv_sec = INSTALL_S});
    env_kick(self->store);
}

static struct renewal *start_renewal(struct env_store *store, struct env_ticket *cause,
                                     struct choice choice)
{
    struct renewal *self = mem_new(sizeof *self);
    struct env_ticket *ticket = mem_new(sizeof *ticket);
    *self =
        (struct renewal){.next = store->renewals,
                         .store = store,
                         .choice = choice,
                         .ticket = ticket,
                         .generation = clock_wall_ms(),
                         .patience = evtimer_new(store->base, on_impatient, self),
                         /* Every project without a list would wait for the default environment. */
                         .is_in_background = strcmp(cause->wish.requirements, "pytest\n") == 0};
    *ticket = (struct env_ticket){.next = cause->next,
                                  .store = store,
                                  .done = on_renewed,
                                  .arg = self,
                                  .wish = env_wish_copy(&cause->wish),
                                  .python = cause->python};
    cause->next = ticket;
    store->renewals = self;
    memcpy(self->list, cause->renews, sizeof self->list);
    memcpy(self->choice.key, cause->entry->key, sizeof choice.key);
    put_versions(&cause->entry->env, &self->versions);
    ticket->wish.generation = self->generation;
    ticket->entry = env_first_entry(store, ticket);
    memcpy(self->key, ticket->entry->key, sizeof self->key);
    event_add(self->patience, &(struct timeval){.tv_sec = PATIENCE_S});
    env_kick(store);
    return self;
}

static uint64_t find_built_ms(const struct entry *entry)
{
    owned_mem char *path = mem_printf("%s%s", entry->dir, entry->home ? ENV_SAME_EXT : "");
    owned_mem char *manifest = cache_manifest_path(path);
    struct stat info;
    return stat(manifest, &info) ? 0 : (uint64_t)info.st_mtim.tv_sec * 1000;
}

/* A time that lies far ahead comes from a clock that was wrong. */
static uint64_t measure_age_ms(uint64_t then_ms)
{
    uint64_t now_ms = clock_wall_ms();
    return u64_max(now_ms, then_ms) - u64_min(now_ms, then_ms);
}

/* An entry that lacks packages expires by itself (omitted.h). */
bool env_renew_holds(struct env_store *self, struct env_ticket *ticket)
{
    const struct entry *entry = ticket->entry;
    if (!*ticket->renews || ticket->waited || !entry || entry->state != ENTRY_READY ||
        *entry->env.missing)
        return false;
    struct choice choice = read_choice(self, ticket->renews);
    uint64_t age_ms =
        u64_min(measure_age_ms(choice.confirmed_ms), measure_age_ms(find_built_ms(entry)));
    ticket->is_aged = age_ms > self->config.max_age_ms;
    if (!ticket->is_aged && !(self->config.renews_early && self->uv && age_ms > EARLY_AGE_MS))
        return false;
    struct renewal *renewal = self->renewals;
    while (renewal && strcmp(renewal->list, ticket->renews) != 0)
        renewal = renewal->next;
    if (!renewal && measure_age_ms(choice.failed_ms) > PAUSE_MS)
        renewal = start_renewal(self, ticket, choice);
    return ticket->is_aged && renewal && !renewal->is_in_background;
}

void env_store_set_trial(struct env_store *self, env_trial_fn *trial, void *arg)
{
    self->trial = trial;
    self->trial_arg = arg;
}
