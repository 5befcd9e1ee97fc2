/* cancel: DELETE /evaluation/<id> and DELETE /stress/<id>. The request cancels an evaluation or a
 * search (a stress test), and gets 202 once the cancellation is stored. With ?purge=1 it deletes
 * the document from all nodes instead. */
#include "node/api/edit_request.h"
#include "node/api/handlers.h"
#include "node/report/reviews.h"
#include "node/request/lookup.h"
#include "node/request/pending.h"
#include "proto/base/log.h"

#include <inttypes.h>

struct cancellation {
    struct pending pending;
    uint64_t id;
};

static void on_stored(void *arg, bool is_stored)
{
    struct cancellation *self = arg;
    char id[ID_EVAL_TEXT];
    id_eval_format(self->id, id);
    struct request request = pending_end(&self->pending);
    if (!is_stored) {
        request_refuse(&request, ERR_UNAVAILABLE, "store-not-writable",
                       "the cancellation could not be stored");
        return;
    }
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id);
    json_out_key_str(&out, "status", "cancelling");
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_set_headerf(request.x, "Location", "/%s/%s",
                     lookup_is_search(&request) ? "stress" : "evaluation", id);
    http_reply_json(request.x, 202, &text);
}

static int read_purge(const struct http_exchange *x, int64_t *is_purge, struct err *err)
{
    return http_query_int(x, "purge", 0, 0, 1, is_purge, err);
}

bool cancel_keeps_data(const struct http_exchange *x)
{
    struct err err = ERR_INIT;
    int64_t is_purge;
    return read_purge(x, &is_purge, &err) == 0 && !is_purge;
}

void cancel_handle(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    struct err err = ERR_INIT;
    int64_t is_purge;
    if (read_purge(x, &is_purge, &err))
        http_reply_problem(x, &err);
    else if (lookup_is_search(&request))
        lookup_search(x, arg);
    else
        lookup_evaluation(x, arg);
}

struct family {
    uint64_t origin;
    size_t count;
};

static bool count_family(void *arg, const struct store_entry *entry)
{
    struct family *family = arg;
    family->count += entry->origin == family->origin;
    return true;
}

/* An evaluation and its reruns form a family that shares one review: the document with the
 * instructor's comments and adjusted marks. The review is erased with the family's last member.
 * Returns the id that the review is about if `doc` is that member, and otherwise 0. */
static uint64_t find_last_review(const struct backend *backend, const struct doc *doc)
{
    struct family family = {.origin = doc_origin(doc)};
    if (reviews_find(backend, family.origin))
        store_each(backend->config.store, UINT64_MAX, UINT64_MAX, count_family, &family);
    return family.count == 1 ? family.origin : 0;
}

void cancel_or_purge(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {0};
    struct host *host = request->backend->config.host;
    const char *user = request->viewer.name[0] ? request->viewer.name : "anonymous";
    struct err err = ERR_INIT;
    struct delta purge;
    int64_t is_purge = 0;
    (void)read_purge(request->x, &is_purge, &err); /* cancel_handle() has checked it */
    if (!is_purge && doc_is_final(doc)) {
        request_refuse(request, ERR_CONFLICT, "evaluation-over", "it has already ended");
        return;
    }
    if (is_purge) {
        log_info("eval_purged", "id=%" PRIu64 " peer=%s user=%s", doc->id, http_peer(request->x),
                 user);
        doc_purge(doc->id, &purge);
        edit_request_delete(request, &purge, find_last_review(request->backend, doc));
    } else {
        struct cancellation *self = pending_new(request, &kind, sizeof *self);
        self->id = doc->id;
        log_info("eval_cancelled", "id=%" PRIu64 " peer=%s user=%s", doc->id, http_peer(request->x),
                 user);
        host_cancel(host, doc->id, on_stored, self);
    }
}
