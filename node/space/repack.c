/* Replaces a base (a project's archive that patches apply to) with one that has only the files that
 * the patches use. A user is an evaluation with such a patch.
 *
 * The steps appear in this file from the bottom up. fetch_more() gets each user's patch and current
 * base. trim_base() writes the new base in a thread. The store adopts it, and
 * update_next_document() records it for one user at a time. The new base is pinned meanwhile, so
 * that it is not collected before a document refers to it. */
#include "node/space/repack.h"

#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/intake/bundle/patch.h"

#include <fcntl.h>
#include <string.h>

#define FETCH_AT_ONCE 8

struct repack {
    struct pool_job job;
    struct repack_spec spec; /* trim_base() drops the users that do not need the new base */
    struct store *store;
    enum { STARTING, FETCHING, WRITING, UPDATING } stage;
    bool is_offline;
    size_t next;    /* the index of the next blob to fetch, or user to update */
    size_t waiting; /* the number of pending fetches */
    char *path;     /* the temporary file of the new base */
    struct doc_base result;
    bool is_pinned; /* the new base is pinned in the store */
    struct err err;
};

static bool is_same(const struct hash *a, const struct hash *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static void finish_repack(struct repack *self_owned)
{
    owned_mem struct repack *self = self_owned;
    char from[HASH_HEX], to[HASH_HEX];
    hash_hex(&self->spec.base, from);
    if (self->err.code)
        log_warn("base_not_repacked", "blob=%s %s", from, self->err.text);
    else if (self->is_pinned)
        log_info("base_repacked", "blob=%s new=%s evaluations=%zu", from,
                 hash_hex(&self->result.bundle, to), self->spec.users.count);
    if (self->is_pinned)
        store_unpin_blob(self->store, &self->result.bundle);
    free(self->path);
    free(self->spec.users.items);
    bool is_unchanged = is_same(&self->result.bundle, &self->spec.base);
    self->spec.done(self->spec.arg, self->err.code ? CENSUS_LATER
                                    : is_unchanged ? CENSUS_KEEP
                                                   : CENSUS_REMOVE);
}

/* ---- the documents --------------------------------------------------------------------------- */

static void update_next_document(struct repack *self);

static void on_updated(void *arg, bool is_kept)
{
    struct repack *self = arg;
    if (!is_kept)
        err_set(&self->err, ERR_UNAVAILABLE, "the new base could not be recorded");
    self->next++;
    update_next_document(self);
}

static void on_applied(void *arg, const struct err *err, unsigned changed)
{
    (void)changed;
    on_updated(arg, err->code == ERR_NONE);
}

static void update_next_document(struct repack *self)
{
    const struct census_users *users = &self->spec.users;
    while (self->next < users->count &&
           is_same(&users->items[self->next].base.bundle, &self->result.bundle))
        self->next++;
    if (self->err.code || self->next == users->count) {
        finish_repack(self);
        return;
    }
    const struct census_user *user = &users->items[self->next];
    const struct delta delta = {.id = user->id, .bases = &self->result, .base_count = 1};
    self->result.gen = user->base.gen + 1;
    self->stage = UPDATING;
    if (self->is_offline)
        store_apply(self->store, &delta, on_applied, self);
    else
        host_note(self->spec.config->host, &delta, on_updated, self);
}

static void on_adopted(void *arg, const struct err *err, const struct hash *hash)
{
    struct repack *self = arg;
    (void)hash;
    self->err = *err;
    update_next_document(self);
}

static void on_written(struct pool_job *job)
{
    struct repack *self = (struct repack *)job;
    const struct hash *result = &self->result.bundle;
    self->next = 0;
    self->is_pinned =
        !self->err.code && doc_hash_is_set(result) && !is_same(result, &self->spec.base);
    if (!self->is_pinned) {
        update_next_document(self);
        return;
    }
    store_pin_blob(self->store, result);
    store_adopt_copy(self->store, self->path, result, STORE_EXT_BUNDLE, on_adopted, self);
}

/* ---- in the thread --------------------------------------------------------------------------- */

/* Returns an owned descriptor or an error. A missing or damaged blob does not fail the repack. */
static int open_blob(struct repack *self, const struct hash *hash)
{
    struct err err = ERR_INIT;
    int fd = store_inspect_blob(self->store, hash, STORE_EXT_BUNDLE, &err);
    if (fd == ERR_UNAVAILABLE)
        self->err = err;
    return fd;
}

/* Says whether the user already has another base that is sound. `verified` remembers the last such
 * base, which most users share. */
static bool has_other_base(struct repack *self, const struct census_user *user,
                           struct hash *verified)
{
    const struct hash *base = &user->base.bundle;
    if (!is_same(base, &self->spec.base) && !is_same(base, verified)) {
        owned_fd int fd = open_blob(self, base);
        if (fd >= 0)
            *verified = *base;
    }
    return is_same(base, verified);
}

/* Lists the base's files that any patch uses. Drops the users with another base or no readable
 * patch. */
static void find_used_files(struct repack *self, struct patched *tree, struct listing *out)
{
    const struct listing *base = &tree->own[PATCHED_BASE];
    struct census_users *users = &self->spec.users;
    owned_mem bool *is_used = mem_new_array(base->count + 1, sizeof *is_used);
    struct hash verified = {0};
    size_t kept = 0;
    for (size_t i = 0; i < users->count; i++) {
        const struct census_user *user = &users->items[i];
        owned_fd int fd =
            has_other_base(self, user, &verified) ? -1 : open_blob(self, &user->patch);
        if (fd < 0 || patched_set(tree, PATCHED_PATCH, fd, &self->err))
            continue;
        listing_mark_used(base, &tree->own[PATCHED_PATCH], is_used);
        users->items[kept++] = *user;
    }
    users->count = kept;
    for (size_t i = 0; i < base->count; i++)
        if (is_used[i])
            listing_add(out, &base->rows[i]);
}

static void write_trimmed(struct repack *self, const struct patched *tree,
                          const struct listing *used)
{
    struct bundle_facts facts = {0};
    owned_fd int fd = open(self->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        err_set(&self->err, ERR_IO, "create %s: %m", self->path);
    else if (patched_write(tree, used, true, fd, &facts, &self->err))
        unlink(self->path);
    self->result.bundle = facts.bundle;
}

static bool trim_base(struct pool_job *job)
{
    struct repack *self = (struct repack *)job;
    owned_patched tree = {0};
    owned_listing used = {0};
    owned_fd int fd = open_blob(self, &self->spec.base);
    if (fd < 0 || patched_open(&tree, fd, -1, &self->err))
        self->spec.users.count = 0;
    find_used_files(self, &tree, &used);
    if (self->err.code || self->spec.users.count == 0)
        return false;
    self->result = (struct doc_base){.bundle = self->spec.base, .tree = listing_hash(&used)};
    if (used.count < tree.own[PATCHED_BASE].count)
        write_trimmed(self, &tree, &used);
    return false;
}

/* ---- fetching -------------------------------------------------------------------------------- */

static blob_check_fn on_fetched;

static void fetch_more(void *arg)
{
    struct repack *self = arg;
    self->stage = FETCHING;
    while (!self->is_offline && self->next < 2 * self->spec.users.count &&
           self->waiting < FETCH_AT_ONCE) {
        const struct census_user *user = &self->spec.users.items[self->next / 2];
        const struct hash *blob = self->next++ % 2 ? &user->base.bundle : &user->patch;
        self->waiting++;
        host_blob(self->spec.config->host,
                  &(struct host_wanted){user->id, 0, blob, STORE_EXT_BUNDLE, BLOB_INSPECT},
                  on_fetched, self);
    }
    if (self->is_offline || self->waiting == 0) {
        self->stage = WRITING;
        pool_submit(self->spec.pool, 0, &self->job);
    }
}

static void on_fetched(void *arg, struct blob_checked *result)
{
    struct repack *self = arg;
    (void)result;
    self->waiting--;
    fetch_more(self);
}

struct repack *repack_start(const struct repack_spec *spec)
{
    struct store *store = spec->config->store;
    struct repack *self = mem_new(sizeof *self);
    *self = (struct repack){.job = {.step = trim_base, .done = on_written},
                            .spec = *spec,
                            .store = store,
                            .path = mem_printf("%s/repack", store_tmp_dir(store))};
    store_after(store, fetch_more, self);
    return self;
}

void repack_go_offline(struct repack *self)
{
    if (self->is_offline)
        return;
    self->is_offline = true;
    host_forget(self->spec.config->host, self);
    if (self->stage == FETCHING)
        fetch_more(self);
    else if (self->stage == UPDATING)
        update_next_document(self);
}
