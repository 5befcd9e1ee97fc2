/* evaluation: GET /evaluation/<id> and GET /stress/<id>. The event loop checks the ETag and takes a
 * snapshot of the evaluation, from which a pool thread computes the marks and the JSON. With
 * ?wait=, the request first sleeps until the result is final or the time is up. */
#include "node/report/evaluation.h"

#include "node/doc/doc_view.h"
#include "node/marks/names.h"
#include "node/report/cache.h"
#include "node/report/document.h"
#include "node/report/report.h"
#include "node/report/reviews.h"
#include "node/report/search.h"
#include "node/request/app.h"
#include "node/request/lookup.h"
#include "node/request/pending.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* ---- the document ---------------------------------------------------------------------------- */

struct snapshot {
    struct pending pending;
    const struct doc *doc, *review; /* owned snapshots; the review has the adjusted marks */
    struct host_live live;
    struct gaps gaps;
    char *tag;
};

static void snapshot_fini(struct pending *pending)
{
    struct snapshot *self = (struct snapshot *)pending;
    doc_view_free(self->doc);
    doc_view_free(self->review);
    host_live_fini(&self->live);
    free(self->tag);
}

static int put_document(const struct snapshot *self, struct buf *text, struct err *err)
{
    const struct request *request = &self->pending.request;
    struct reports *cache = request->backend->reports;
    const char *name = http_query(request->x, "project");
    int64_t must_match;
    if (http_query_int(request->x, "must_match", 0, 0, 1, &must_match, err))
        return err->code;

    /* When an evaluation finishes, all waiting clients need the same text, so it is cached. */
    bool is_cacheable = doc_is_final(self->doc) && !name;
    if (is_cacheable && cache->final_tag && strcmp(cache->final_tag, self->tag) == 0) {
        buf_append(text, cache->final_text.data, cache->final_text.len);
        return 0;
    }
    owned_view view;
    view_init(&view, self->doc, self->review, &self->live.live, self->gaps,
              request_audience(request));
    const struct summary_project *project = name ? names_project(&view.summary, name, err) : NULL;
    if (name && !project && must_match)
        return err->code;
    if (name)
        document_put_project(text, &view, &self->live, request->stale_ms, project);
    else
        document_put(text, &view, &self->live, request->stale_ms, NULL);
    buf_putc(text, '\n');
    if (is_cacheable) {
        free(cache->final_tag);
        cache->final_tag = mem_strdup(self->tag);
        buf_fini(&cache->final_text);
        buf_append(&cache->final_text, text->data, text->len);
    }
    return 0;
}

static bool respond_in_pool(struct pending *pending)
{
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    if (put_document((struct snapshot *)pending, &text, &err))
        http_reply_problem(pending->request.x, &err);
    else
        http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void respond(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = snapshot_fini};
    if (lookup_is_search(request)) {
        search_respond(request, doc);
        return;
    }
    struct host_live live;
    host_live(request->backend->config.host, doc->id, &live);
    struct gaps gaps = apps_gaps_of(request->backend, doc, request_audience(request));
    const struct doc *review = reviews_of(request->backend, doc, gaps);
    owned_mem char *tag = document_tag(doc, review, &live, gaps, request_audience(request));
    if (http_not_modified(request->x, tag)) {
        host_live_fini(&live);
        return;
    }
    struct snapshot *self = pending_new(request, &kind, sizeof *self);
    self->doc = doc_view_new(doc);
    self->review = reviews_snapshot(review);
    self->live = live;
    self->gaps = gaps;
    self->tag = steal_ptr(&tag);
    pending_work(&self->pending, QUEUE_DOCUMENTS, respond_in_pool, NULL);
}

void evaluation_show(const struct request *request, const struct doc *doc)
{
    struct err err = ERR_INIT;
    int64_t seconds;
    if (request_wait_s(request, &seconds, &err))
        http_reply_problem(request->x, &err);
    else if (seconds > 0 && doc->req && doc->req->hand_in.assignment == doc->id &&
             !doc_is_final(doc))
        /* An assignment's class never becomes final, so nothing would end a long wait. */
        evaluation_wait(request, doc->id, 1, false);
    else if (seconds > 0 && !doc_is_final(doc))
        evaluation_wait(request, doc->id, seconds, false);
    else
        respond(request, doc);
}

/* ---- waiting --------------------------------------------------------------------------------- */

struct waiter {
    struct pending pending;
    uint64_t id;
    bool cancels;
};

static void on_gone(struct pending *pending)
{
    const struct waiter *self = (struct waiter *)pending;
    if (self->cancels)
        host_withdraw(pending->request.backend->config.host, self->id);
    pending_end(pending);
}

static const struct pending_kind waiter_kind = {.on_gone = on_gone};

static void end_wait(struct pending *pending)
{
    uint64_t id = ((struct waiter *)pending)->id;
    struct request request = pending_end(pending);
    lookup_id(&request, id, respond);
}

void evaluation_wait(const struct request *request, uint64_t id, int64_t seconds, bool cancels)
{
    assert(seconds > 0 && seconds <= WAIT_MAX_S);
    const struct doc *doc = store_find(request->backend->config.store, id, NULL);
    if ((doc && doc_is_final(doc)) || request->backend->is_closing) {
        lookup_id(request, id, respond);
        return;
    }
    struct waiter *self = pending_new(request, &waiter_kind, sizeof *self);
    self->id = id;
    self->cancels = cancels;
    pending_sleep(&self->pending, (uint64_t)seconds * 1000, end_wait);
}

void evaluation_end_waits(struct backend *backend, uint64_t id)
{
    for (struct waiter *at = pending_next(backend, &waiter_kind, NULL), *next; at; at = next) {
        next = pending_next(backend, &waiter_kind, at);
        if (id == 0 || at->id == id)
            end_wait(&at->pending);
    }
}
