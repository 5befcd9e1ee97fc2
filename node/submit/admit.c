/* admit: collects the state of the node and the mesh for admission_judge(), and turns its verdict
 * into an HTTP error. Searches (stress tests) have further checks of their own. */
#include "node/submit/admit.h"

#include "loadbalance/admission.h"
#include "node/request/auth.h"
#include "node/submit/submit_job.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define MODULE_MS     1000 /* the assumed duration of a module if none is queued here */
#define UPLOADS_SHARE 2    /* uploads may use at most half of the connections */

/* Counts the slots of a living member, and whether it can store a replica. */
static void add_member(struct admission_state *state, const struct swim_view *view)
{
    if (view->member.st > WIRE_STATE_SUSPECT || !view->is_compatible)
        return;
    state->slots += view->member.caps.slots;
    state->replicas += !(view->member.flags & (WIRE_FLAG_DRAINING | WIRE_FLAG_WORKER));
}

static struct admission_state gather_state(const struct backend *backend,
                                           const struct http_exchange *x,
                                           const struct submitter *submitter)
{
    const struct swim *swim = host_members(backend->config.host);
    struct mesh_load load = host_load(backend->config.host);
    size_t connections = http_server_stats(http_server_of(x)).connections_max;
    int64_t length = http_content_length(x);
    struct admission_state state = {
        .is_writable =
            store_writable(backend->config.store, NULL) && !space_is_short(backend->config.space),
        .is_repairing = store_repairing(backend->config.store),
        .replicas_wanted = host_needs_copy(backend->config.host) ? 2 : 1,
        .uploads = submit_jobs_count(backend),
        .uploads_max = (uint32_t)(connections / UPLOADS_SHARE),
        .waiting = submitter_waiting(backend, submitter->id),
        .module_ms = load.waiting ? (uint32_t)(load.waiting_ms / load.waiting) : MODULE_MS,
        .is_shared = submitter->is_address,
        .bytes = length > 0 ? (uint64_t)length : 0};
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        add_member(&state, &view);
    }
    state.is_draining = backend->is_draining && state.replicas < state.replicas_wanted;
    return state;
}

static int refuse_upload(const struct request *request, enum admission_verdict verdict,
                         const struct admission_state *state, struct err *err)
{
    owned_mem char *text = NULL;
    switch (verdict) {
    case ADMISSION_DRAINING:
        return err_refuse(err, ERR_UNAVAILABLE, "draining", "this node is shutting down");
    case ADMISSION_OK:
    case ADMISSION_UNWRITABLE:
    case ADMISSION_REPAIRING:
        break; /* backend_check_ready() reports these errors */
    case ADMISSION_NO_REPLICAS:
        text = request_add_advice(
            request,
            "this node reaches no other node, and uploads and edits must be stored on two");
        return err_refuse(err, ERR_UNAVAILABLE, "too-few-replicas", "%s", text);
    case ADMISSION_UPLOADS:
        return err_refuse(err, ERR_BUSY, "too-many-uploads",
                          "this node is receiving %u uploads; more would leave no connections to "
                          "others (--connections-max)",
                          state->uploads);
    case ADMISSION_BUSY:
        return err_refuse(err, ERR_BUSY, "backlog-full",
                          "%" PRIu64 " modules that you sent are not done yet; at %d or fewer "
                          "you can send more",
                          state->waiting, ADMISSION_WAITING_MAX);
    }
    return 0;
}

int admit_upload(const struct request *request, const struct submitter *submitter, struct err *err)
{
    struct admission_state state = gather_state(request->backend, request->x, submitter);
    if (request_is_dry_run(request))
        state.replicas_wanted = 0;
    struct admission admission = admission_judge(&state);
    if (admission.verdict == ADMISSION_OK)
        return 0;
    http_set_headerf(request->x, "Retry-After", "%u", admission.retry_after_s);
    int rc = backend_check_ready(request->backend, err);
    if (rc == 0)
        rc = refuse_upload(request, admission.verdict, &state, err);
    submitter_log_refusal(&request->viewer, err);
    return rc;
}

/* ---- searches -------------------------------------------------------------------------------- */

static int check_compilers(const struct stress_request *request, struct err *err)
{
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++) {
        const struct language *language = request->programs[i].language;
        owned_mem char *compiler = language ? language_compiler(language) : NULL;
        if (compiler && !language_is_installed(language))
            return err_refuse(err, ERR_UNAVAILABLE, "no-compiler",
                              "%s: this node has no compiler for %s (%s)", search_programs[i],
                              language->name, compiler);
    }
    return 0;
}

/* Counts an account's unfinished searches, as far as this node knows them. A search with the
 * request's own Idempotency-Key is not counted, because a retry starts no further search. */
struct search_count {
    uint64_t account;
    const char *key;
    size_t count;
};

static bool count_search(void *arg, const struct doc *doc)
{
    struct search_count *self = arg;
    const struct doc_search *search = doc->req ? doc->req->search : NULL;
    bool is_retry = search && self->key && doc->req->key && strcmp(self->key, doc->req->key) == 0;
    self->count += search && search->account == self->account && !doc->cancel && !is_retry;
    return true;
}

int admit_search(const struct backend *backend, const struct http_exchange *x,
                 const struct stress_request *request, size_t submitting, struct err *err)
{
    const struct accounts_row *row = auth_account(backend->config.auth, x);
    if (check_compilers(request, err))
        return err->code;
    if (!row)
        return 0;
    struct search_count open = {row->id, http_header(x, "Idempotency-Key"), submitting};
    store_each_unsealed(backend->config.store, count_search, &open);
    if (open.count < row->account.searches)
        return 0;
    return err_refuse(err, ERR_BUSY, "quota", "this account may have %u open stress tests",
                      row->account.searches);
}
