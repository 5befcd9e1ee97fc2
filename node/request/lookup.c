/* lookup: a lookup has up to three steps. A document that is only on the disk is read by a pool
 * thread. A document that is unknown or unfinished is then refreshed from the mesh. Finally the
 * sender's access is checked, and the handler is called. */
#include "node/request/lookup.h"

#include "node/request/app.h"
#include "node/request/pending.h"
#include "node/store/losses.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

struct lookup {
    struct pending pending;
    uint64_t id;
    request_doc_fn *then;
};

static const struct pending_kind waits_for_mesh = {0};
static const struct pending_kind waits_for_file = {0};

static struct lookup *lookup_new(const struct request *request, const struct pending_kind *kind,
                                 uint64_t id, request_doc_fn *then)
{
    struct lookup *self = pending_new(request, kind, sizeof *self);
    self->id = id;
    self->then = then;
    return self;
}

bool lookup_is_search(const struct request *request)
{
    return request->action == ACCESS_RUN || request->action == ACCESS_READ_SEARCH;
}

static const char *not_found_reason(const struct request *request)
{
    return lookup_is_search(request) ? "search-not-found" : "evaluation-not-found";
}

/* Checks that the document is of the route's kind, and that the sender may access it. Documents
 * with facts, such as accounts, are not evaluations. `doc->req` cannot tell the kinds apart,
 * because an evaluation may lack it after damage to a disk. */
static int check_doc(const struct request *request, const struct doc *doc, struct err *err)
{
    bool is_search = doc->req && doc->req->search;
    const struct app *app = apps_doc_owner(request->backend, doc);
    bool is_shown_by_app = app && !app->is_deleted(doc);
    if ((doc->fact_count > 0 && !is_shown_by_app) || is_search != lookup_is_search(request))
        return err_set(err, ERR_NOT_FOUND, "it is of another kind");
    struct access_subject subject = access_subject_of(doc);
    subject.part = is_shown_by_app ? ACCESS_CLASS : subject.part;
    return access_decide(&request->viewer, request->action, &subject, err);
}

static void finish_lookup(const struct request *request, uint64_t id, request_doc_fn *then)
{
    char text[ID_EVAL_TEXT];
    struct err err = ERR_INIT;
    const struct doc *doc = store_find(request->backend->config.store, id, &err);
    /* A loss takes precedence, because `doc` may be only partly recovered. */
    if (store_has_lost(request->backend->config.store, id)) {
        err_refuse(&err, ERR_UNAVAILABLE, "evaluation-lost",
                   "the file of evaluation %s is damaged or missing on this node",
                   id_eval_format(id, text));
    } else if (doc && check_doc(request, doc, &err) == 0) {
        struct request found = *request;
        found.students = apps_audience_of(request->backend, doc);
        const struct app *app = apps_doc_owner(request->backend, doc);
        if (app)
            app->find_doc(&found, id, then);
        else
            then(&found, doc);
        return;
    }
    if (err.code == ERR_NOT_FOUND)
        err_refuse(&err, ERR_NOT_FOUND, not_found_reason(request), "%s %s does not exist",
                   lookup_is_search(request) ? "stress test" : "evaluation",
                   id_eval_format(id, text));
    http_reply_problem(request->x, &err);
}

static void on_refreshed(void *arg, uint64_t id, bool is_known, uint64_t stale_ms)
{
    struct lookup *self = arg;
    request_doc_fn *then = self->then;
    struct request request = pending_end(&self->pending);
    (void)is_known;
    request.stale_ms = stale_ms;
    finish_lookup(&request, id, then);
}

static void on_all_refreshed(void *arg)
{
    const struct lookup self = *(struct lookup *)arg;
    struct request request = pending_end(arg);
    const struct route *route = http_route_data(request.x);
    request_mark_stale(request.backend, request.x);
    if (self.then)
        finish_lookup(&request, self.id, self.then);
    else
        route->when_fresh(request.x, request.backend);
}

static void refresh_all(const struct request *request, uint64_t id, request_doc_fn *then)
{
    host_refresh(request->backend->config.host, on_all_refreshed,
                 lookup_new(request, &waits_for_mesh, id, then));
}

/* An application builds its evaluation from many documents. Edits do not wait for them. */
static void refresh_doc(struct request request, uint64_t id, request_doc_fn *then)
{
    const struct backend_config *config = &request.backend->config;
    const struct doc *doc = store_find(config->store, id, NULL);
    request.stale_ms = 0;
    bool is_of_app = doc && apps_doc_owner(request.backend, doc);
    if (is_of_app && (request.action == ACCESS_READ || request.action == ACCESS_INSPECT))
        refresh_all(&request, id, then);
    else if (is_of_app || (doc && doc_is_final(doc)))
        finish_lookup(&request, id, then);
    else
        host_ask(config->host, id, on_refreshed, lookup_new(&request, &waits_for_mesh, id, then));
}

/* ---- a document that is only on the disk ----------------------------------------------------- */

/* One read serves all lookups of the document. */
struct file_read {
    struct pool_job job; /* must be the first field */
    struct backend *backend;
    uint64_t id;
    char *path;
    struct doc *doc;
};

static bool read_file(struct pool_job *job)
{
    struct file_read *self = (struct file_read *)job;
    struct err err = ERR_INIT;
    self->doc = store_read_document(self->path, &err);
    return false;
}

static struct lookup *find_waiting(const struct backend *backend, uint64_t id)
{
    struct lookup *at = pending_next(backend, &waits_for_file, NULL);
    while (at && at->id != id)
        at = pending_next(backend, &waits_for_file, at);
    return at;
}

static void on_read(struct pool_job *job)
{
    owned_mem struct file_read *self = (struct file_read *)job;
    owned_mem char *path = self->path;
    if (self->doc)
        store_take_document(self->backend->config.store, path, self->doc);
    for (struct lookup *at; (at = find_waiting(self->backend, self->id));) {
        request_doc_fn *then = at->then;
        refresh_doc(pending_end(&at->pending), self->id, then);
    }
}

void lookup_id(const struct request *request, uint64_t id, request_doc_fn *then)
{
    assert(request->x && then);
    struct backend *backend = request->backend;
    owned_mem char *path = store_document_path(backend->config.store, id);
    if (!path) {
        refresh_doc(*request, id, then);
        return;
    }
    if (!find_waiting(backend, id)) {
        struct file_read *read = mem_new(sizeof *read);
        *read = (struct file_read){.job = {.step = read_file, .done = on_read},
                                   .backend = backend,
                                   .id = id,
                                   .path = steal_ptr(&path)};
        pool_submit(backend->config.pool, QUEUE_FILES, &read->job);
    }
    lookup_new(request, &waits_for_file, id, then);
}

/* ---- routes ---------------------------------------------------------------------------------- */

static void lookup_text(const struct request *request, const char *text)
{
    const struct route *route = http_route_data(request->x);
    struct err err = ERR_INIT;
    uint64_t id;
    if (id_eval_parse(text, &id)) {
        lookup_id(request, id, route->with_doc);
        return;
    }
    err_refuse(&err, ERR_NOT_FOUND, not_found_reason(request), "\"%.40s\" is not the id of %s",
               text, lookup_is_search(request) ? "a stress test" : "an evaluation");
    http_reply_problem(request->x, &err);
}

void lookup_fresh(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    refresh_all(&request, 0, NULL);
}

void lookup_evaluation(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    const char *audience = http_query(x, "for");
    assert(!lookup_is_search(&request));
    request.viewer.is_student |= audience != NULL;
    if (audience && strcmp(audience, "students") != 0)
        request_refuse(&request, ERR_INVALID, "bad-query",
                       "for: the only possible value is \"students\"");
    else
        lookup_text(&request, http_param(x, "id"));
}

void lookup_search(struct http_exchange *x, void *arg)
{
    struct request request = request_of(arg, x);
    assert(lookup_is_search(&request));
    lookup_text(&request, http_param(x, "search"));
}
