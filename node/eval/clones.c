#include "node/eval/clones.h"

#include "node/eval/clones_source.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/places.h"
#include "runner/git/reason.h"
#include "runner/intake/layout/documents.h"

#include <event2/event.h>
#include <inttypes.h>
#include <string.h>

#define HAND_IN_TIMEOUTS 5 /* so many times the limit of one clone may a hand-in wait for it */

enum clone_state { CLONE_WAITING, CLONE_PAUSED, CLONE_FETCHING, CLONE_ADOPTING, CLONE_OVER };

/* One repository. In ADOPTING it outlives a stop: the store holds on to it. */
struct clone {
    struct clones *owner; /* NULL: nobody wants it any more */
    struct store *store;  /* NULL: the node is about to end */
    struct clone *next;   /* of its evaluation */
    struct work work;
    enum clone_state state;
    struct git_url url;
    bool lacks_secret; /* so it ends without a result, and the mesh fetches the secret */
    uint64_t max_bytes; /* of its files; 0: the policy's limit */
    bool needs_code;
    bool keeps_tags;
    bool keeps_repository;
    char tags[GIT_TAGS_MAX + 1]; /* `found` borrows them */
    char *folder; /* of the child; gone at the end */
    struct fetch *fetch;
    bool has_token;
    bool may_need_token; /* and has none */
    uint64_t pause_key;
    uint64_t paused_ms;   /* in all, since its evaluation last got a repository with this key */
    struct event *resume; /* ends CLONE_PAUSED */
    struct found found; /* from the end of the fetch */
};

/* Those of one evaluation, in the order asked for. */
struct group {
    uint64_t eval;
    uint64_t submitter; /* as in places_turn() */
    unsigned running;
    struct clone *clones;
    struct group *next;
};

struct clones {
    struct clones_config config;
    struct group *groups; /* whose turn it is first */
    unsigned running;
    uint64_t folders;          /* named so far */
    struct clones_stats stats; /* but for `running` */
    struct event *turn;        /* what may be started or is over, looked at from the loop */
};

static void kick(struct clones *self) { event_active(self->turn, 0, 0); }

/* ---- who is there ---------------------------------------------------------------------------- */

static struct group **group_at(struct clones *self, uint64_t eval)
{
    struct group **at = &self->groups;
    while (*at && (*at)->eval != eval)
        at = &(*at)->next;
    return at;
}

static struct clone **clone_at(struct group *self, uint32_t p)
{
    struct clone **at = &self->clones;
    while (*at && (*at)->work.p != p)
        at = &(*at)->next;
    return at;
}

static void count_running(const struct clone *self, int change)
{
    self->owner->running += (unsigned)change;
    (*group_at(self->owner, self->work.eval))->running += (unsigned)change;
}

static void clone_free(struct clone *self)
{
    found_fini(&self->found);
    free(self->folder);
    free(self);
}

/* Takes it out of its evaluation, and that out of the list with its last. */
static void unlink_clone(struct clone *self)
{
    struct group **group = group_at(self->owner, self->work.eval);
    struct clone **at = clone_at(*group, self->work.p);
    *at = self->next;
    event_free(steal_ptr(&self->resume));
    if ((*group)->clones)
        return;
    struct group *empty = *group;
    *group = empty->next;
    free(empty);
}

/* ---- pauses ---------------------------------------------------------------------------------- */

static void on_resume(evutil_socket_t fd, short what, void *arg)
{
    struct clone *self = arg;
    (void)fd;
    (void)what;
    found_fini(&self->found);
    self->state = CLONE_WAITING;
    kick(self->owner);
}

/* Returns false, and does nothing, if the clone would wait for longer than its limit. */
static bool pause_clone(struct clone *self, uint64_t wait_ms)
{
    const struct clones_config *config = &self->owner->config;
    if (self->paused_ms + wait_ms > config->timeout_ms)
        return false;
    self->paused_ms += wait_ms;
    self->state = CLONE_PAUSED;
    event_add(self->resume, &(struct timeval){.tv_sec = (time_t)(wait_ms / 1000),
                                              .tv_usec = (suseconds_t)(wait_ms % 1000) * 1000});
    config->events->progress(config->arg, &self->work,
                             &(struct fetch_progress){.phase = FETCH_WAITING});
    return true;
}

/* Holds back all clones with this host and token. Returns as pause_clone(). */
static bool pause_host(struct clone *self, uint32_t wait_s)
{
    uint64_t now_ms = clock_mono_ms(), wait_ms = wait_s * UINT64_C(1000);
    log_info("repository_waits", "host=%s next_s=%u", self->url.host, wait_s);
    pauses_add(self->owner->config.pauses, (struct pause){self->pause_key, now_ms + wait_ms},
               now_ms);
    return pause_clone(self, wait_ms);
}

/* A class may need many pauses, and gets them as long as it makes progress. */
static void reset_waits(const struct clone *self)
{
    for (struct clone *at = (*group_at(self->owner, self->work.eval))->clones; at; at = at->next)
        if (at->pause_key == self->pause_key)
            at->paused_ms = 0;
}

/* ---- its end --------------------------------------------------------------------------------- */

static void clear_up(struct clone *self)
{
    if (self->folder && self->store)
        store_remove_tmp(self->store, self->folder);
    clone_free(self);
}

/* Its place is free before anybody hears of it, who may ask for the same again. */
static void tell(struct clone *self)
{
    struct clones *owner = self->owner;
    struct work work = self->work;
    struct doc_source source = self->found.source;
    source.p = work.p;
    source.ballot = work.ballot;
    const struct delta delta = {.id = work.eval, .sources = &source, .source_count = 1};
    unlink_clone(self);
    owner->stats.fetched += !source.failure;
    owner->stats.failed_projects += source.failure && !source.is_clusters;
    owner->stats.failed_clusters += source.failure && source.is_clusters;
    owner->config.events->cloned(owner->config.arg, &work, self->lacks_secret ? NULL : &delta);
    clear_up(self);
}

static void on_adopted(void *arg, const struct err *err, const struct hash *hash)
{
    struct clone *self = arg;
    (void)hash;
    if (!self->owner) {
        clear_up(self);
        return;
    }
    if (err->code != ERR_NONE)
        found_fail(&self->found, self->found.source.source, err);
    self->state = CLONE_OVER;
    kick(self->owner);
}

static int check_hand_in(const struct clone *self, const struct intake_project *project,
                         struct err *err)
{
    if (self->max_bytes > 0 && project->source_bytes > self->max_bytes)
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-too-large",
                          "its files have %" PRIu64 " bytes, and a hand-in may have %" PRIu64,
                          project->source_bytes, self->max_bytes);
    if (self->needs_code && project->has_only_documents)
        return err_refuse(err, ERR_UNPROCESSABLE, "only-documents",
                          "the repository has " DOCUMENTS_ONLY ", and the tests need your code");
    return 0;
}

/* Without the right token, a private repository looks like one that does not exist. */
static bool lacks_access(const struct clone *self, const struct err *err)
{
    if (git_reason_is_denial(err->reason))
        return self->has_token || self->may_need_token;
    return self->may_need_token && strcmp(err_name(err), "repo-not-found") == 0;
}

static void on_fetched(void *arg, struct intake_result *result, const struct fetch_facts *facts,
                       const struct err *err)
{
    struct clone *self = arg;
    struct clones *owner = self->owner;
    owned_buf source = BUF_INIT;
    if (facts->commit[0])
        git_url_pin(&self->url, facts->commit, facts->folder);
    git_url_put(&self->url, &source);
    self->fetch = NULL;
    self->state = CLONE_OVER;
    count_running(self, -1);
    kick(owner);
    if (!result && facts->retry_after_s > 0 && pause_host(self, facts->retry_after_s))
        return;
    if (!result) {
        found_fail(&self->found, buf_str(&source), err);
        self->found.source.lacks.access = lacks_access(self, err);
        self->found.source.lacks.room = intake_reason_is_limit(err->reason);
        return;
    }
    reset_waits(self);
    log_info("repository_fetched", "source=%s bytes=%" PRIu64 " tries=%u", buf_str(&source),
             facts->received_bytes, facts->tries);
    owner->stats.bytes += facts->received_bytes;
    struct err why = ERR_INIT;
    if (check_hand_in(self, &result->projects[0], &why)) {
        found_fail(&self->found, buf_str(&source), &why);
        return;
    }
    found_take(&self->found, buf_str(&source), result);
    self->found.source.committed_s = facts->committed_s;
    memcpy(self->tags, facts->tags, sizeof self->tags);
    self->found.source.tags = self->keeps_tags && *self->tags ? self->tags : NULL;
    if (!self->found.path)
        return;
    self->found.source.lacks.submodule = facts->has_submodule;
    self->state = CLONE_ADOPTING;
    store_adopt_blob(self->store, self->found.path, &self->found.source.bundle, STORE_EXT_BUNDLE,
                     on_adopted, self);
}

static void on_progress(void *arg, const struct fetch_progress *progress)
{
    const struct clone *self = arg;
    self->owner->config.events->progress(self->owner->config.arg, &self->work, progress);
}

/* ---- its turn -------------------------------------------------------------------------------- */

static void remove_later(void *arg, const char *path) { store_remove_tmp(arg, path); }

/* Leaves the clone fetching or paused, unless it fails. */
static int fetch_or_pause(struct clone *self, const char *token, struct err *err)
{
    struct clones *owner = self->owner;
    self->has_token = token != NULL;
    self->pause_key = pauses_key(PAUSE_CLONES, &self->url, token);
    uint64_t now_ms = clock_mono_ms();
    uint64_t until_ms = pauses_until_ms(owner->config.pauses, self->pause_key);
    if (until_ms > now_ms && pause_clone(self, until_ms - now_ms))
        return 0;
    if (until_ms > now_ms)
        return err_refuse(err, ERR_UNAVAILABLE, "repo-rate-limit",
                          "%s accepts no requests %s for another %" PRIu64 " s", self->url.host,
                          token ? "with this token" : "without a token",
                          (until_ms - now_ms + 999) / 1000);
    free(self->folder);
    self->folder = mem_printf("%s/clone-%" PRIu64, store_tmp_dir(self->store), ++owner->folders);
    self->fetch = fetch_start(owner->config.base,
                              &(struct fetch_spec){.policy = &owner->config.policy,
                                                   .url = &self->url,
                                                   .token = token,
                                                   .keeps_repository = self->keeps_repository,
                                                   .out_dir = self->folder,
                                                   .timeout_ms = owner->config.timeout_ms,
                                                   .remove = remove_later,
                                                   .remove_arg = self->store,
                                                   .on_progress = on_progress},
                              on_fetched, self, err);
    if (!self->fetch)
        return err->code;
    self->state = CLONE_FETCHING;
    count_running(self, 1);
    return 0;
}

/* An instructor whose token is missing or too narrow must not give 0 to the students with private
 * repositories. A student's own hand-in just does not count. */
static bool spares_unseen(const struct doc_req *req)
{
    return doc_hash_is_set(&req->overlay) && !req->hand_in.student;
}

/* The token goes to the host that it was given for, and to no other. */
static int start_child(struct clone *self, const struct doc_req *req, struct err *err)
{
    struct clones *owner = self->owner;
    struct secret secret = {0};
    int rc = 0;
    uint64_t wait_ms = HAND_IN_TIMEOUTS * owner->config.timeout_ms;
    if (req->hand_in.student && clock_wall_ms() > req->hand_in.at_ms + wait_ms)
        return err_refuse(err, ERR_UNAVAILABLE, "repo-timeout",
                          "the mesh did not begin to clone it within %" PRIu64 " s of the hand-in, "
                          "and it may have changed since", wait_ms / 1000);
    self->may_need_token = req->projects[self->work.p].lacks.access || spares_unseen(req);
    self->max_bytes = req->hand_in.max_bytes;
    self->needs_code = req->hand_in.needs_code;
    self->keeps_repository = !doc_has_given_tests(req);
    self->keeps_tags = doc_installs_as_author(req);
    if (doc_hash_is_set(&req->secret))
        rc = secret_open(&owner->config.secrets, req, &secret, err);
    self->lacks_secret = rc == ERR_NOT_FOUND;
    if (rc) {
        struct err why = *err;
        return err_refuse(err, ERR_UNAVAILABLE, "repo-secret",
                          "this node cannot decrypt the token of the request: %s", why.text);
    }
    bool is_its_host =
        secret.host && strcmp(secret.host, self->url.host) == 0 && secret.port == self->url.port;
    rc = fetch_or_pause(self, is_its_host ? secret.token : NULL, err);
    secret_close(&secret);
    return rc;
}

/* What another node took this one may not fetch: that is no fault of the project's. */
static void start(struct clone *self)
{
    const struct doc *doc = store_find(self->store, self->work.eval, NULL);
    struct doc_project project = {.name = "", .source = ""};
    struct err err = ERR_INIT;
    int rc = 0;
    if (doc && doc->req && self->work.p < doc->req->project_count)
        doc_project(doc, self->work.p, &project);
    else
        rc = err_set(&err, ERR_INTERNAL, "this node does not have the request");
    found_begin(&self->found, project.name);
    if (!rc &&
        (rc = git_url_parse(&self->url, project.source, &self->owner->config.policy.hosts, &err))) {
        struct err why = err;
        (void)err_refuse(&err, ERR_UNAVAILABLE, "repo-elsewhere",
                         "the node that has to clone it is not allowed to: %.400s", why.text);
    }
    if (!rc)
        rc = start_child(self, doc->req, &err);
    if (!rc)
        return;
    found_fail(&self->found, project.source, &err);
    self->state = CLONE_OVER;
    kick(self->owner);
}

static struct clone *find_state(const struct group *self, enum clone_state state)
{
    struct clone *at = self->clones;
    while (at && at->state != state)
        at = at->next;
    return at;
}

static void move_to_end(struct clones *self, struct group *group)
{
    struct group **at = group_at(self, group->eval);
    *at = group->next;
    while (*at)
        at = &(*at)->next;
    group->next = NULL;
    *at = group;
}

static bool has_running_clone(const struct clones *self, uint64_t submitter)
{
    for (const struct group *at = self->groups; at; at = at->next)
        if (at->submitter == submitter && at->running > 0)
            return true;
    return false;
}

/* Returns the evaluation that may start a clone now, or NULL. */
static struct group *choose_group(const struct clones *self)
{
    struct group *best = NULL;
    enum places_turn best_turn = PLACES_WAIT;
    for (struct group *at = self->groups; at && best_turn != PLACES_FIRST; at = at->next) {
        enum places_turn turn = places_turn(self->config.at_once, self->running, at->submitter,
                                            has_running_clone(self, at->submitter));
        if (turn > best_turn && find_state(at, CLONE_WAITING)) {
            best = at;
            best_turn = turn;
        }
    }
    return best;
}

static void start_some(struct clones *self)
{
    for (struct group *group; (group = choose_group(self));) {
        start(find_state(group, CLONE_WAITING));
        move_to_end(self, group);
    }
}

static struct clone *find_over(const struct clones *self)
{
    struct clone *found = NULL;
    for (const struct group *at = self->groups; at && !found; at = at->next)
        found = find_state(at, CLONE_OVER);
    return found;
}

static void on_turn(evutil_socket_t fd, short what, void *arg)
{
    struct clones *self = arg;
    struct clone *over;
    (void)fd;
    (void)what;
    while ((over = find_over(self)))
        tell(over);
    start_some(self);
}

/* ---- what is wanted -------------------------------------------------------------------------- */

void clones_start(struct clones *self, const struct work *work)
{
    struct group **group = group_at(self, work->eval);
    if (!*group) {
        *group = mem_new(sizeof **group);
        (*group)->eval = work->eval;
        const struct doc *doc = store_find(self->config.secrets.store, work->eval, NULL);
        (*group)->submitter = doc && doc->req ? doc->req->who : 0;
    }
    struct clone **at = clone_at(*group, work->p);
    if (!*at) {
        *at = mem_new(sizeof **at);
        (*at)->owner = self;
        (*at)->resume = evtimer_new(self->config.base, on_resume, *at);
        (*at)->store = self->config.secrets.store;
    }
    (*at)->work = *work;
    kick(self);
}

/* The child is killed; what it wrote goes with it. */
static void stop(struct clone *self)
{
    struct clones *owner = self->owner;
    if (self->state == CLONE_FETCHING) {
        fetch_cancel(self->fetch);
        count_running(self, -1);
        kick(owner);
    }
    unlink_clone(self);
    self->owner = NULL;
    if (self->state != CLONE_ADOPTING)
        clear_up(self);
}

void clones_stop(struct clones *self, const struct work *work)
{
    struct group *group = *group_at(self, work->eval);
    for (struct clone *at = group ? group->clones : NULL, *next; at; at = next) {
        next = at->next;
        if (work->p == WORK_CHORE || at->work.p == work->p)
            stop(at);
    }
}

struct clones_stats clones_stats(const struct clones *self)
{
    struct clones_stats stats = self->stats;
    stats.running = self->running;
    return stats;
}

struct clones *clones_new(const struct clones_config *config)
{
    struct clones *self = mem_new(sizeof *self);
    self->config = *config;
    self->turn = event_new(config->base, -1, EV_PERSIST, on_turn, self);
    return self;
}

void clones_free(struct clones *self)
{
    if (!self)
        return;
    while (self->groups) {
        self->groups->clones->store = NULL;
        stop(self->groups->clones);
    }
    event_free(self->turn);
    free(self);
}
