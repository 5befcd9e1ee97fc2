/* copies: what tests printed and how each of them ended are blobs on the node that ran them. The
 * replicas of an evaluation keep copies, made a few at a time as the records come, and once more
 * for what is missing when the result stands; any other node gets one when somebody asks, or when
 * the mesh makes it a keeper (node/mesh/copies.h). */
#include "node/host/host_inner.h"

#include "node/store/losses.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define COPIES_AT_ONCE 4

static void next_copies(struct host *self);

static void on_copied(void *arg, const struct hash *hash, const struct err *err)
{
    owned_mem struct copy *copy = arg;
    struct copy **at = &copy->host->copying;
    /* What is not to be had now has another try when somebody asks for it. */
    if (!err || err->code == ERR_NONE)
        store_name_blob(copy->host->config.store, hash);
    while (*at != copy)
        at = &(*at)->next;
    *at = copy->next;
    copy->host->copies_at_work--;
    next_copies(copy->host);
}

static void next_copies(struct host *self)
{
    while (self->copies && self->copies_at_work < COPIES_AT_ONCE) {
        struct copy *copy = self->copies;
        uint64_t sources[HOST_SOURCES_MAX];
        size_t count = host_sources(self, copy->eval, copy->executor, sources, HOST_SOURCES_MAX);
        self->copies = copy->next;
        if (!self->copies)
            self->copies_end = &self->copies;
        copy->next = self->copying;
        self->copying = copy;
        self->copies_at_work++;
        blobs_fetch(self->blobs, &copy->blob, copy->ext, sources, count, on_copied, copy);
    }
}

static void want_copy(struct host *self, uint64_t eval, uint64_t executor, const struct hash *blob,
                      const char *ext)
{
    if (!doc_hash_is_set(blob) || executor == self->self ||
        store_has_blob(self->config.store, blob, ext))
        return;
    struct copy *copy = mem_new(sizeof *copy);
    *copy =
        (struct copy){.host = self, .eval = eval, .executor = executor, .blob = *blob, .ext = ext};
    *self->copies_end = copy;
    self->copies_end = &copy->next;
}

static bool is_replica(const struct host *self, const struct doc *doc)
{
    for (size_t i = 0; doc->fence && i < doc->fence->rep_count; i++)
        if (id_node_short(&doc->fence->reps[i]) == self->self)
            return true;
    return false;
}

static void want_copies(struct host *self, uint64_t eval, const struct doc_rec *recs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        want_copy(self, eval, recs[i].node, &recs[i].cases, STORE_EXT_CASES);
        want_copy(self, eval, recs[i].node, &recs[i].out, STORE_EXT_OUTPUT);
        if (i == 0 || memcmp(&recs[i].files, &recs[i - 1].files, sizeof recs[i].files) != 0)
            want_copy(self, eval, recs[i].node, &recs[i].files, STORE_EXT_FILES);
    }
}

void host_copy_results(struct host *self, const struct delta *delta)
{
    const struct doc *doc =
        delta->res_count ? store_find(self->config.store, delta->id, NULL) : NULL;
    if (!doc || !is_replica(self, doc))
        return;
    want_copies(self, delta->id, delta->res, delta->res_count);
    next_copies(self);
}

/* ---- files that another node offers, or that this one has lost ------------------------------- */

struct offered {
    struct host *host;
    uint64_t eval, token;
    size_t count, missing;
    bool is_sought;
    bool has_failed;
    struct offered *next;
    uint64_t tickets[] __attribute__((counted_by(count)));
};

static void end_offered(struct offered *offered_owned)
{
    struct offered **at = &offered_owned->host->offered;
    while (*at != offered_owned)
        at = &(*at)->next;
    *at = offered_owned->next;
    host_feed_later(offered_owned->host, (struct mesh_event){.kind = MESH_FETCHED,
                                                             .token = offered_owned->token,
                                                             .is_ok = !offered_owned->has_failed});
    free(offered_owned);
}

static void on_offered(void *arg, const struct hash *hash, const struct err *err)
{
    struct offered *offered = arg;
    if (!err || err->code == ERR_NONE) {
        store_name_copy(offered->host->config.store, hash, offered->eval);
    } else if (offered->is_sought && (err->code == ERR_NOT_FOUND || err->code == ERR_CORRUPT)) {
        store_lose_blob(offered->host->config.store, hash, offered->eval);
        offered->has_failed = true;
    } else if (!offered->has_failed) {
        log_info("copy_not_fetched", "id=%" PRIu64 " %s", offered->eval, err->text);
        offered->has_failed = true;
    }
    if (--offered->missing == 0)
        end_offered(offered);
}

void host_fetch_offered(struct host *self, const struct mesh_effect *effect)
{
    size_t count = effect->blob_count;
    struct offered *offered = mem_new(sizeof *offered + count * sizeof *offered->tickets);
    *offered = (struct offered){.host = self,
                                .eval = effect->eval,
                                .token = effect->token,
                                .count = count,
                                .missing = count,
                                .is_sought = effect->is_sought,
                                .next = self->offered};
    self->offered = offered;
    for (size_t i = 0; i < count; i++)
        offered->tickets[i] = blobs_fetch(self->blobs, &effect->blobs[i], effect->exts[i],
                                          effect->sources, effect->source_count, on_offered, offered);
}

void host_seek_lost_blobs(struct host *self)
{
    size_t count;
    const struct store_loss *losses = store_losses(self->config.store, &count);
    for (size_t i = 0; i < count; i++)
        if (losses[i].kind == LOSS_OF_BLOB)
            host_blob_damaged(self, &losses[i].blob);
}

/* A file that came after the deletion of its evaluation would stay. */
static void cancel_offered(struct host *self, uint64_t eval)
{
    for (struct offered *at = self->offered, *next; at; at = next) {
        next = at->next;
        if (at->eval != eval)
            continue;
        for (size_t i = 0; i < at->count; i++)
            blobs_cancel(self->blobs, at->tickets[i]);
        end_offered(at);
    }
}

struct mesh_scarce host_scarce(const struct host *self, uint64_t node)
{
    return mesh_scarce(self->mesh, node);
}

size_t host_unconfirmed(const struct host *self) { return mesh_unconfirmed(self->mesh); }

size_t host_unverified(const struct host *self) { return mesh_unverified(self->mesh); }

struct mesh_hand_over host_hand_over(const struct host *self) { return mesh_hand_over(self->mesh); }

void host_copy_blobs(void *arg, const struct doc *doc, unsigned changed)
{
    struct host *self = arg;
    if (doc_is_purged(doc))
        cancel_offered(self, doc->id);
    if (!(changed & (DOC_CHANGED_SEAL | DOC_CHANGED_COM)) || !doc_is_final(doc) ||
        !is_replica(self, doc))
        return;
    want_copies(self, doc->id, doc->seal->vec, doc->seal->vec_count);
    for (size_t p = 0; doc->req && p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, (uint32_t)p);
        if (!plan)
            continue;
        want_copy(self, doc->id, 0, &plan->setup.log, STORE_EXT_SET_UP);
        want_copy(self, doc->id, 0, &plan->recipe.ini, STORE_EXT_SET_UP);
    }
    next_copies(self);
}

static void free_copies(struct copy *list)
{
    for (struct copy *next; list; list = next) {
        next = list->next;
        free(list);
    }
}

void host_free_copies(struct host *self)
{
    free_copies(self->copies);
    free_copies(self->copying);
    for (struct offered *at = self->offered, *next; at; at = next) {
        next = at->next;
        free(at);
    }
}
