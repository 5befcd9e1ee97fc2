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
    uint64_t ticket;
    host_blob_fn *done;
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

static void on_wished(void *arg, const struct hash *hash, const struct err *err)
{
    owned_mem struct blob_wish *wish = arg;
    if (!err || err->code == ERR_NONE)
        store_name_blob(wish->host->config.store, hash);
    remove_wish(wish);
    wish->done(wish->arg, !err || err->code == ERR_NONE);
}

void host_forget_blobs(struct host *self, const void *arg)
{
    for (struct blob_wish *wish = self->wishes, *next; wish; wish = next) {
        next = wish->next;
        if (wish->arg != arg)
            continue;
        blobs_cancel(self->blobs, wish->ticket);
        remove_wish(wish);
        free(wish);
    }
}

void host_blob(struct host *self, const struct host_wanted *wanted, host_blob_fn *done, void *arg)
{
    uint64_t sources[HOST_SOURCES_MAX];
    size_t count = host_sources(self, wanted->eval, wanted->executor, sources, HOST_SOURCES_MAX);
    struct blob_wish *wish = mem_new(sizeof *wish);
    *wish = (struct blob_wish){.host = self, .done = done, .arg = arg, .next = self->wishes};
    self->wishes = wish;
    wish->ticket =
        blobs_fetch(self->blobs, wanted->hash, wanted->ext, sources, count, on_wished, wish);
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
        free(wish);
    }
}
