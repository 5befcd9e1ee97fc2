/* blob_requests: provides a verified blob (a stored file named by its hash) to callers on this
 * node. host_blob() verifies the local file. If that is missing or damaged, it fetches the blob
 * from other nodes, once, and verifies it again. */
#include "node/host/host_inner.h"

#include "proto/base/mem.h"

static size_t add_source(uint64_t *out, size_t count, size_t capacity, uint64_t node)
{
    for (size_t i = 0; i < count; i++)
        if (out[i] == node)
            return count;
    if (count < capacity)
        out[count++] = node;
    return count;
}

/* Lists the nodes to fetch from. The likely holders come first: `executor`, which made the blob,
 * and the evaluation's replicas (`fence->reps`). All other live full nodes follow, because the blob
 * may have moved. */
size_t host_sources(const struct host *self, uint64_t eval, uint64_t executor, uint64_t *out,
                    size_t capacity)
{
    const struct doc *doc = store_find(self->config.store, eval, NULL);
    size_t count = 0;
    size_t alive_count;
    const uint64_t *alive = swim_alive(mesh_members(self->mesh), &alive_count);
    if (executor)
        count = add_source(out, count, capacity, executor);
    for (size_t i = 0; doc && doc->fence && i < doc->fence->rep_count; i++)
        count = add_source(out, count, capacity, id_node_short(&doc->fence->reps[i]));
    struct swim_view view;
    for (size_t i = 0; i < alive_count; i++)
        if (swim_member(mesh_members(self->mesh), alive[i], &view) &&
            !wire_member_is_worker(&view.member))
            count = add_source(out, count, capacity, alive[i]);
    return count;
}

/* A pending call of host_blob(), in the list `host->wishes`. */
struct blob_wish {
    struct host *host;
    struct host_wanted wanted; /* its hash points to the field below */
    struct hash hash;
    struct blob_check *check; /* the running verification; or NULL */
    uint64_t ticket;          /* identifies the fetch; 0 before it has begun */
    blob_check_fn *done;
    void *arg;
    struct blob_wish *next;
};

static void unlink_request(struct blob_wish *request)
{
    struct blob_wish **at = &request->host->wishes;
    while (*at != request)
        at = &(*at)->next;
    *at = request->next;
}

static void finish_request(struct blob_wish *request_owned, struct blob_checked *result)
{
    unlink_request(request_owned);
    request_owned->done(request_owned->arg, result);
    free(request_owned);
}

static blob_check_fn on_checked;

static void verify_blob(struct blob_wish *request)
{
    request->check =
        blob_check_start(request->host->config.store, &request->hash, request->wanted.ext,
                         request->wanted.access, on_checked, request);
}

static void on_fetched(void *arg, const struct hash *hash, const struct err *err)
{
    struct blob_wish *request = arg;
    if (err->code == ERR_NONE) {
        store_name_copy(request->host->config.store, hash, request->wanted.eval);
        verify_blob(request);
        return;
    }
    struct blob_checked result = {.fd = -1};
    err_set(&result.err, ERR_NOT_FOUND, "%s", err->text);
    finish_request(request, &result);
}

static void fetch_blob(struct blob_wish *request)
{
    const struct host_wanted *wanted = &request->wanted;
    uint64_t sources[HOST_SOURCES_MAX];
    size_t count =
        host_sources(request->host, wanted->eval, wanted->executor, sources, HOST_SOURCES_MAX);
    request->ticket = blobs_fetch(request->host->blobs, wanted->hash, wanted->ext, sources, count,
                                  on_fetched, request);
}

static void on_checked(void *arg, struct blob_checked *result)
{
    struct blob_wish *request = arg;
    request->check = NULL;
    if (!request->ticket && (result->err.code == ERR_CORRUPT || result->err.code == ERR_NOT_FOUND))
        fetch_blob(request);
    else
        finish_request(request, result);
}

void host_forget_blobs(struct host *self, const void *arg)
{
    for (struct blob_wish *request = self->wishes, *next; request; request = next) {
        next = request->next;
        if (request->arg != arg)
            continue;
        blob_check_cancel(request->check);
        blobs_cancel(self->blobs, request->ticket);
        unlink_request(request);
        free(request);
    }
}

void host_blob(struct host *self, const struct host_wanted *wanted, blob_check_fn *done, void *arg)
{
    struct blob_wish *request = mem_new(sizeof *request);
    *request = (struct blob_wish){.host = self, .done = done, .arg = arg, .next = self->wishes};
    request->hash = *wanted->hash;
    request->wanted = *wanted;
    request->wanted.hash = &request->hash;
    self->wishes = request;
    if (store_has_blob(self->config.store, wanted->hash, wanted->ext))
        verify_blob(request);
    else
        fetch_blob(request);
}

void host_blob_damaged(void *arg, const struct hash *hash)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_DAMAGED, .blob = *hash});
}

void host_free_wishes(struct host *self)
{
    while (self->wishes) {
        struct blob_wish *request = self->wishes;
        self->wishes = request->next;
        blob_check_cancel(request->check);
        free(request);
    }
}
