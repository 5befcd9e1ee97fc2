#include "node/api/edit_request.h"

#include "node/report/reviews.h"
#include "node/request/pending.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define NOTES "\"notes\":["

struct edit_request {
    struct pending pending;
    struct buf response;
    struct doc *facts; /* owned: those of the edit's first delta */
};

static void fini(struct pending *pending)
{
    struct edit_request *self = (struct edit_request *)pending;
    buf_fini(&self->response);
    doc_free(self->facts);
}

/* The edit continues without its client, so later edits must still find it. */
static void keep_waiting(struct pending *pending) { (void)pending; }

static const struct pending_kind kind = {.fini = fini, .on_gone = keep_waiting};

struct doc *edit_request_preview(const struct backend *backend, uint64_t id)
{
    struct doc *doc = NULL;
    unsigned changed = 0;
    for (struct edit_request *at = NULL; (at = pending_next(backend, &kind, at));) {
        if (at->facts->id != id)
            continue;
        if (!doc)
            doc = doc_with_facts(store_find(backend->config.store, id, NULL), id, NULL, 0);
        for (const struct doc_fact *fact = doc_fact_after(at->facts, ""); fact;
             fact = doc_fact_after(at->facts, fact->key))
            doc_join_facts(doc, fact, 1, &changed);
    }
    return doc;
}

void edit_request_add_note(struct buf *response, const char *note)
{
    if (!note)
        return;
    const char *end = strrchr(buf_str(response), '}');
    assert(end && !strpbrk(note, "\"\\\n"));
    const char *notes = strstr(response->data, NOTES); /* a string has no bare quotes */
    const char *place = notes ? notes + strlen(NOTES) : end;
    owned_mem char *rest = mem_strdup(place);
    response->len = (size_t)(place - response->data);
    if (notes)
        buf_printf(response, "\"%s\"%s%s", note, *rest == ']' ? "" : ",", rest);
    else
        buf_printf(response, "," NOTES "\"%s\"]}\n", note);
}

static void on_stored(void *arg, const struct err *err, const char *note)
{
    struct edit_request *self = arg;
    owned_buf response = self->response;
    self->response = (struct buf)BUF_INIT;
    struct http_exchange *x = pending_end(&self->pending).x;
    if (!x)
        return;
    edit_request_add_note(&response, note);
    if (err)
        http_reply_problem(x, err);
    else
        http_reply_json(x, 200, &response);
}

void edit_request_start(const struct request *request, const struct mesh_edit *edit,
                        const char *response)
{
    const struct delta *delta = &edit->deltas[0];
    struct edit_request *self = pending_new(request, &kind, sizeof *self);
    self->facts = doc_with_facts(NULL, delta->id, delta->facts, delta->fact_count);
    buf_printf(&self->response, "%s\n", response);
    host_edit(request->backend->config.host, edit, on_stored, self);
}

void edit_request_delete(const struct request *request, const struct delta *deletion,
                         uint64_t reviewed)
{
    owned_review_change erased = {0};
    owned_mem char *response =
        mem_printf("{\"id\":\"%" PRIu64 "\",\"status\":\"deleted\"}", deletion->id);
    struct mesh_edit edit = {.deltas = {*deletion}, .is_removal = true};
    if (reviewed)
        edit.deltas[1] = reviews_erasure(request->backend, reviewed, &erased);
    edit_request_start(request, &edit, response);
}
