#include "node/report/viewing.h"

#include "node/doc/doc_view.h"
#include "proto/base/mem.h"

#include <assert.h>

/* The view is allocated separately, because `then` may free the request's state while it still
 * reads the view. */
struct viewing_work {
    const struct doc *doc; /* an owned snapshot (doc_view.h) */
    enum audience audience;
    struct view view; /* zeroed until the pool has made it */
    viewing_fn *then;
};

static void work_free(struct viewing_work *work)
{
    if (!work)
        return;
    view_fini(&work->view);
    doc_view_free(work->doc);
    free(work);
}

static bool make_in_pool(struct pending *pending)
{
    struct viewing_work *work = ((struct viewing *)pending)->work;
    assert(!work->view.doc);
    view_init(&work->view, work->doc, NULL, NULL, (struct gaps){0}, work->audience);
    return false;
}

static void on_made(struct pending *pending)
{
    struct viewing *self = (struct viewing *)pending;
    struct viewing_work *work = steal_ptr(&self->work);
    assert(work->view.doc == work->doc);
    work->then(self, &work->view);
    work_free(work);
}

void viewing_start(struct viewing *self, const struct doc *doc, enum audience audience,
                   viewing_fn *then)
{
    assert(doc && then);
    assert(!self->work);
    self->work = mem_new(sizeof *self->work);
    *self->work =
        (struct viewing_work){.doc = doc_view_new(doc), .audience = audience, .then = then};
    pending_work(&self->pending, QUEUE_DOCUMENTS, make_in_pool, on_made);
}

void viewing_fini(struct pending *pending) { work_free(((struct viewing *)pending)->work); }

/* ---- for a plain handler --------------------------------------------------------------------- */

struct handling {
    struct viewing viewing;
    viewing_handler_fn *handler;
};

static void call_handler(struct viewing *viewing, const struct view *view)
{
    viewing_handler_fn *handler = ((struct handling *)viewing)->handler;
    struct request request = pending_end(&viewing->pending);
    assert(request.x);
    handler(&request, view);
}

void viewing_handle(const struct request *request, const struct doc *doc, enum audience audience,
                    viewing_handler_fn *handler)
{
    static const struct pending_kind kind = {.fini = viewing_fini};
    assert(handler);
    struct handling *self = pending_new(request, &kind, sizeof *self);
    self->handler = handler;
    viewing_start(&self->viewing, doc, audience, call_handler);
}
