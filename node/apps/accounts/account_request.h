/* account_request: the state of an HTTP request about an account, while it waits for a password
 * hash or for a change to become durable. An account is stored as facts: replicated keys whose
 * highest revision wins. Once storing has begun, the request continues even if its client
 * disconnects. */
#ifndef NODE_APPS_ACCOUNTS_ACCOUNT_REQUEST_H
#define NODE_APPS_ACCOUNTS_ACCOUNT_REQUEST_H

#include "node/apps/accounts/attempts.h"
#include "node/apps/accounts/passwords.h"
#include "node/request/accounts.h"
#include "node/request/app.h"
#include "node/request/pending.h"

/* The state that the routes of accounts share. */
struct accounts_state {
    struct passwords *passwords;
    struct attempts attempts;
    uint64_t last_ms, last_s; /* the last revisions that this node gave; see account_rev() */
};

#define ACCOUNTS_APP_NAME "accounts"

static inline struct accounts_state *accounts_state_of(const struct backend *backend)
{
    return app_state(backend, ACCOUNTS_APP_NAME);
}

/* These return the revision for a change that is made now: of the account's epoch (raising it
 * revokes earlier tokens), or of the fact `key`. `doc` is NULL for a new account. */
uint64_t account_next_epoch(struct backend *backend, const struct doc *doc);
uint64_t account_next_rev(struct backend *backend, const struct doc *doc, const char *key);

/* The document of the account that sends `x`, borrowed. Errors (NULL): ERR_UNAVAILABLE if it has
 * not reached this node yet. */
const struct doc *account_sender_doc(struct backend *backend, const struct http_exchange *x,
                                     struct err *err);

struct account_request {
    struct pending pending;
    uint64_t id;
    struct account account; /* the account as it is to be, or only its name; owned */
    bool is_signing_up;
    bool is_removal;     /* it revokes or deletes, and so succeeds without a second node */
    json_t *body;        /* owned; or NULL */
    struct buf response; /* JSON, for when the facts are durable */

    /* private */
    struct password_job *job;
    password_done_fn *on_hashed;
};

extern const struct pending_kind account_request_kind;

/* Creates a request. The caller must pass it on to a function that takes `self_owned`. */
struct account_request *account_request_new(struct backend *backend, struct http_exchange *x);

void account_request_refuse(struct account_request *self_owned, const struct err *err);

/* Responds with `response`. */
void account_request_respond(struct account_request *self_owned);

/* Hashes a password, or checks it against `hash` if that is not NULL. `done` gets the request,
 * unless the client leaves before. */
void account_request_hash(struct account_request *self_owned, const char *password,
                          const char *hash, password_done_fn *done);

/* Stores facts of the account `id`, and then responds with `response`. Copies them. */
void account_request_store(struct account_request *self_owned, const struct doc_fact *facts,
                           size_t count);

/* Sets `account` to the account `id` as it is stored now, and returns its document, borrowed.
 * Errors (NULL): ERR_NOT_FOUND account-not-found, also for a deleted one. */
const struct doc *account_request_load(struct account_request *self, struct err *err);

/* Stores `account` in the account's document. An `epoch` above 0 voids the earlier tokens. */
void account_request_save(struct account_request *self_owned, const struct doc *doc,
                          uint64_t epoch);

#endif
