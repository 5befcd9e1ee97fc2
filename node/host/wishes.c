/* wishes: blobs that somebody asks for here, and that other nodes have. */
#include "node/host/host_inner.h"

#include "proto/base/mem.h"

static size_t add_source(uint64_t *out, size_t count, size_t room, uint64_t node)
{
    for (size_t i = 0; i < count; i++)
        if (out[i] == node)
            return count;
    if (count < room)
        out[count++] = node;
    return count;
}

/* Those who should have it come first; then everybody, for who had it may have given it away. */
size_t host_sources(const struct host *self, uint64_t eval, uint64_t executor, uint64_t *out,
                    size_t room)
{
    const struct doc *doc = store_find(self->config.store, eval, NULL);
    size_t count = 0;
    size_t alive_count;
    const uint64_t *alive = swim_alive(mesh_members(self->mesh), &alive_count);
    if (executor)
        count = add_source(out, count, room, executor);
    for (size_t i = 0; doc && doc->fence && i < doc->fence->rep_count; i++)
        count = add_source(out, count, room, id_node_short(&doc->fence->reps[i]));
    struct swim_view view;
    for (size_t i = 0; i < alive_count; i++)
        if (swim_member(mesh_members(self->mesh), alive[i], &view) &&
            !wire_member_is_worker(&view.member))
            count = add_source(out, count, room, alive[i]);
    return count;
}

struct blob_wish {
    struct host *host;
    struct host_wanted wanted; /* points to `hash` */
    struct hash hash;
    struct blob_check *check; /* or NULL */
    uint64_t ticket;          /* 0 before the fetch */
    blob_check_fn *done;
    void *arg;
    struct blob_wish *next;
};

static void remove_wish(struct blob_wish *wish)
{
    struct blob_wish **at = &wish->host->wishes;
    while (*at != wish)
        at = &(*at)->next;
    *at = wish->next;
}

static void end_wish(struct blob_wish *wish_owned, struct blob_checked *result)
{
    remove_wish(wish_owned);
    wish_owned->done(wish_owned->arg, result);
    free(wish_owned);
}

static blob_check_fn on_checked;

static void check(struct blob_wish *wish)
{
    wish->check = blob_check_start(wish->host->config.store, &wish->hash, wish->wanted.ext,
                                   wish->wanted.access, on_checked, wish);
}

static void on_fetched(void *arg, const struct hash *hash, const struct err *err)
{
    struct blob_wish *wish = arg;
    if (err->code == ERR_NONE) {
        store_name_copy(wish->host->config.store, hash, wish->wanted.eval);
        check(wish);
        return;
    }
    struct blob_checked result = {.fd = -1};
    err_set(&result.err, ERR_NOT_FOUND, "%s", err->text);
    end_wish(wish, &result);
}

static void fetch(struct blob_wish *wish)
{
    const struct host_wanted *wanted = &wish->wanted;
    uint64_t sources[HOST_SOURCES_MAX];
    size_t count =
        host_sources(wish->host, wanted->eval, wanted->executor, sources, HOST_SOURCES_MAX);
    wish->ticket =
        blobs_fetch(wish->host->blobs, wanted->hash, wanted->ext, sources, count, on_fetched, wish);
}

static void on_checked(void *arg, struct blob_checked *result)
{
    struct blob_wish *wish = arg;
    wish->check = NULL;
    if (!wish->ticket && (result->err.code == ERR_CORRUPT || result->err.code == ERR_NOT_FOUND))
        fetch(wish);
    else
        end_wish(wish, result);
}

void host_forget_blobs(struct host *self, const void *arg)
{
    for (struct blob_wish *wish = self->wishes, *next; wish; wish = next) {
        next = wish->next;
        if (wish->arg != arg)
            continue;
        blob_check_cancel(wish->check);
        blobs_cancel(self->blobs, wish->ticket);
        remove_wish(wish);
        free(wish);
    }
}

void host_blob(struct host *self, const struct host_wanted *wanted, blob_check_fn *done, void *arg)
{
    struct blob_wish *wish = mem_new(sizeof *wish);
    *wish = (struct blob_wish){.host = self, .done = done, .arg = arg, .next = self->wishes};
    wish->hash = *wanted->hash;
    wish->wanted = *wanted;
    wish->wanted.hash = &wish->hash;
    self->wishes = wish;
    if (store_has_blob(self->config.store, wanted->hash, wanted->ext))
        check(wish);
    else
        fetch(wish);
}

void host_blob_damaged(void *arg, const struct hash *hash)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_DAMAGED, .blob = *hash});
}

void host_free_wishes(struct host *self)
{
    while (self->wishes) {
        struct blob_wish *wish = self->wishes;
        self->wishes = wish->next;
        blob_check_cancel(wish->check);
        free(wish);
    }
}
