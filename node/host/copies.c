/* copies: what tests printed and how each of them ended are blobs on the node that ran them. The
 * replicas of an evaluation keep copies, made a few at a time as the records come, and once more
 * for what is missing when the result stands; any other node gets one when somebody asks. */
#include "node/host/host_inner.h"

#include "proto/base/mem.h"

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

void host_copy_blobs(void *arg, const struct doc *doc, unsigned changed)
{
    struct host *self = arg;
    if (!(changed & (DOC_CHANGED_SEAL | DOC_CHANGED_COM)) || !doc_is_final(doc) ||
        !is_replica(self, doc))
        return;
    want_copies(self, doc->id, doc->seal->vec, doc->seal->vec_count);
    for (size_t p = 0; doc->req && p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, (uint32_t)p);
        if (plan)
            want_copy(self, doc->id, 0, &plan->setup.log, STORE_EXT_SET_UP);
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
}
