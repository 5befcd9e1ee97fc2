#include "node/apps/accounts/account_request.h"

#include "node/api/edit_request.h"
#include "node/request/auth.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <assert.h>

/* ---- all accounts ---------------------------------------------------------------------------- */

uint64_t account_next_epoch(struct backend *backend, const struct doc *doc)
{
    return account_rev(doc, ACCOUNT_FACT_EPOCH, clock_wall_ms() / 1000,
                       &accounts_state_of(backend)->last_s);
}

uint64_t account_next_rev(struct backend *backend, const struct doc *doc, const char *key)
{
    return account_rev(doc, key, clock_wall_ms(), &accounts_state_of(backend)->last_ms);
}

const struct doc *account_sender_doc(struct backend *backend, const struct http_exchange *x,
                                     struct err *err)
{
    const struct accounts_row *row = auth_account(backend->config.auth, x);
    const struct doc *doc =
        row && row->is_known ? store_find(backend->config.store, row->id, NULL) : NULL;
    if (!doc)
        err_refuse(err, ERR_UNAVAILABLE, "account-on-its-way",
                   "this node has not received the account yet");
    return doc;
}

/* ---- one request ----------------------------------------------------------------------------- */

static void fini(struct pending *pending)
{
    struct account_request *self = (struct account_request *)pending;
    if (self->job)
        passwords_drop(self->job);
    account_fini(&self->account);
    json_decref(self->body);
    buf_fini(&self->response);
}

/* A sign-up that is being stored keeps its name reserved. */
static void on_gone(struct pending *pending)
{
    if (((struct account_request *)pending)->job)
        pending_end(pending);
}

const struct pending_kind account_request_kind = {.fini = fini, .on_gone = on_gone};

struct account_request *account_request_new(struct backend *backend, struct http_exchange *x)
{
    struct request request = request_of(backend, x);
    return pending_new(&request, &account_request_kind, sizeof(struct account_request));
}

void account_request_refuse(struct account_request *self, const struct err *err)
{
    struct http_exchange *x = pending_end(&self->pending).x;
    if (x)
        http_reply_problem(x, err);
}

void account_request_respond(struct account_request *self)
{
    owned_buf response = self->response;
    self->response = (struct buf)BUF_INIT;
    struct http_exchange *x = pending_end(&self->pending).x;
    if (!x)
        return;
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &response);
}

static void on_hashed(void *arg, const char *hash, const struct err *err)
{
    struct account_request *self = arg;
    self->job = NULL;
    self->on_hashed(self, hash, err);
}

void account_request_hash(struct account_request *self, const char *password, const char *hash,
                          password_done_fn *done)
{
    struct err err = ERR_INIT;
    assert(!self->job && self->pending.request.x);
    self->on_hashed = done;
    self->job = passwords_start(accounts_state_of(self->pending.request.backend)->passwords,
                                password, hash, on_hashed, self, &err);
    if (!self->job)
        account_request_refuse(self, &err);
}

static void on_stored(void *arg, const struct err *err, const char *note)
{
    struct account_request *self = arg;
    edit_request_add_note(&self->response, note);
    if (err)
        account_request_refuse(self, err);
    else
        account_request_respond(self);
}

void account_request_store(struct account_request *self, const struct doc_fact *facts, size_t count)
{
    assert(self->id && !self->job);
    const struct mesh_edit edit = {
        .deltas = {{.id = self->id, .facts = facts, .fact_count = count}},
        .is_removal = self->is_removal};
    host_edit(self->pending.request.backend->config.host, &edit, on_stored, self);
}

const struct doc *account_request_load(struct account_request *self, struct err *err)
{
    const struct doc *doc = store_find(self->pending.request.backend->config.store, self->id, NULL);
    const struct doc_fact *fact = doc ? doc_fact(doc, ACCOUNT_FACT) : NULL;
    account_fini(&self->account);
    if (fact && account_read(&self->account, fact->value, err) == 0 && !self->account.is_deleted)
        return doc;
    err_refuse(err, ERR_NOT_FOUND, "account-not-found", "the account does not exist");
    return NULL;
}

void account_request_save(struct account_request *self, const struct doc *doc, uint64_t epoch)
{
    owned_buf value = BUF_INIT;
    account_write(&self->account, &value);
    const struct doc_fact facts[] = {
        {.key = ACCOUNT_FACT,
         .rev = account_next_rev(self->pending.request.backend, doc, ACCOUNT_FACT),
         .value = buf_str(&value)},
        {.key = ACCOUNT_FACT_EPOCH, .rev = epoch}};
    account_request_store(self, facts, epoch ? 2 : 1);
}
