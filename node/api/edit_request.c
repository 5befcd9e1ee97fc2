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
};

static void fini(struct pending *pending) { buf_fini(&((struct edit_request *)pending)->response); }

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
    edit_request_add_note(&response, note);
    if (err)
        http_reply_problem(x, err);
    else
        http_reply_json(x, 200, &response);
}

void edit_request_start(const struct request *request, const struct mesh_edit *edit,
                        const char *response)
{
    static const struct pending_kind kind = {.fini = fini};
    struct edit_request *self = pending_new(request, &kind, sizeof *self);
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
