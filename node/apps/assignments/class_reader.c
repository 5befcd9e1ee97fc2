/* Builds the document of a class in the thread pool, a few attempts in each step. A signature
 * identifies the inputs: requests with equal signatures wait for one build, and the last document
 * is cached under its signature. */
#include "node/apps/assignments/class_reader.h"

#include "node/apps/assignments/class_doc.h"
#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/no_mark_text.h"
#include "node/doc/doc_view.h"
#include "node/marks/review.h"
#include "node/request/pending.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#define REPAIR_MS 60000 /* how long after a loss a peer's copy is still expected */

#define SLICE_DOCUMENTS 16

struct waiter {
    struct pending pending;
    uint64_t signature;
    request_doc_fn *then;
};

static const struct pending_kind waiter_kind = {0};

/* Each document is either in its file or in memory. */
struct source {
    char *path;
    const struct doc *view; /* a snapshot for the pool's thread, if `path` is NULL */
};

struct build {
    struct pool_job job; /* must be first, for the casts */
    struct backend *backend;
    struct class_draft draft;
    struct source *sources;
    struct doc *doc; /* the result; NULL if a source could not be read */
};

static void refuse_for_now(const struct request *request)
{
    request_refuse(request, ERR_UNAVAILABLE, "assignment-on-its-way",
                   "this node does not have all documents of the assignment now");
}

static struct waiter *find_waiter(const struct backend *backend, uint64_t signature)
{
    struct waiter *at = pending_next(backend, &waiter_kind, NULL);
    while (at && at->signature != signature)
        at = pending_next(backend, &waiter_kind, at);
    return at;
}

static bool add_next_sources(struct pool_job *job)
{
    struct build *self = (struct build *)job;
    struct class_draft *draft = &self->draft;
    for (unsigned i = 0; i < SLICE_DOCUMENTS && draft->added < draft->source_count; i++) {
        const struct source *source = &self->sources[draft->added];
        struct err err = ERR_INIT;
        struct doc *read = source->path ? store_read_document(source->path, &err) : NULL;
        bool is_added = class_draft_add(draft, source->path ? read : source->view);
        doc_free(read);
        if (!is_added)
            return false;
    }
    if (draft->added == draft->source_count)
        self->doc = class_draft_finish(draft);
    return !self->doc;
}

static void on_built(struct pool_job *job)
{
    owned_mem struct build *self = (struct build *)job;
    struct class_cache *cache = classes_cache(self->backend);
    if (self->doc) {
        doc_free(cache->doc);
        *cache = (struct class_cache){.doc = self->doc, .signature = self->draft.signature};
    } else { /* the store notices a damaged file, and gets it from another node */
        (void)store_find(self->backend->config.store, self->draft.sources[self->draft.added], NULL);
    }
    for (struct waiter *at; (at = find_waiter(self->backend, self->draft.signature));) {
        request_doc_fn *then = at->then;
        struct request request = pending_end(&at->pending);
        if (self->doc)
            then(&request, self->doc);
        else
            refuse_for_now(&request);
    }
    for (size_t i = 0; i < self->draft.source_count; i++) {
        free(self->sources[i].path);
        doc_view_free(self->sources[i].view);
    }
    free(self->sources);
    class_draft_fini(&self->draft);
}

static void start_build(struct backend *backend, const struct class_draft *draft_owned)
{
    struct store *store = backend->config.store;
    struct build *self = mem_new(sizeof *self);
    *self =
        (struct build){.job = {.step = add_next_sources, .done = on_built},
                       .backend = backend,
                       .draft = *draft_owned,
                       .sources = mem_new_array(draft_owned->source_count, sizeof *self->sources)};
    for (size_t i = 0; i < self->draft.source_count; i++) {
        struct source *source = &self->sources[i];
        source->path = store_document_path(store, self->draft.sources[i]);
        const struct doc *doc =
            source->path ? NULL : store_find(store, self->draft.sources[i], NULL);
        source->view = doc ? doc_view_new(doc) : NULL;
    }
    pool_submit(backend->config.pool, QUEUE_FILES, &self->job);
}

/* Returns this node's data losses, but none while a repair may still bring the data. The request is
 * then refused, which is better than a missing mark. */
static struct gap_causes lasting_causes(const struct backend *backend)
{
    struct gap_causes causes = backend_gap_causes(backend);
    bool is_fetching = causes.loss_count > 0 && host_count_full(backend->config.host) > 1 &&
                       clock_wall_ms() - causes.losses[causes.loss_count - 1].found_ms < REPAIR_MS;
    return is_fetching || store_repairing(backend->config.store) ? (struct gap_causes){0} : causes;
}

void class_read(const struct request *request, uint64_t assignment, request_doc_fn *then)
{
    struct backend *backend = request->backend;
    const struct class_cache *cache = classes_cache(backend);
    const struct ledger *ledger = classes_find(backend, assignment);
    struct store_entry check;
    struct class_draft draft;
    if (ledger && gaps_is_lost(lasting_causes(backend), ledger->assignment->tests.id)) {
        request_refuse(request, ERR_UNAVAILABLE, "tests-lost", NO_MARK_TEXT_LOST_TESTS);
        return;
    }
    if (!ledger || !store_entry(backend->config.store, ledger->assignment->tests.id, &check)) {
        refuse_for_now(request);
        return;
    }
    const struct doc *review = store_find(backend->config.store, review_id(assignment), NULL);
    class_draft_init(&draft, ledger, review, check.digest, lasting_causes(backend));
    if (cache->doc && cache->signature == draft.signature) {
        class_draft_fini(&draft);
        then(request, cache->doc);
        return;
    }
    bool is_begun = find_waiter(backend, draft.signature) != NULL;
    struct waiter *waiter = pending_new(request, &waiter_kind, sizeof *waiter);
    waiter->signature = draft.signature;
    waiter->then = then;
    if (is_begun)
        class_draft_fini(&draft);
    else
        start_build(backend, &draft);
}
