/* accounts: the in-memory index of all accounts that this node knows, for logins and for checking
 * their tokens (tickets). It does no I/O: the caller supplies the documents and the time.
 *
 * Two nodes may register the same name at the same moment. Of two accounts with the same name or
 * email, only the earlier one is effective, on every node. Lookups ignore the other one, as they
 * ignore deleted accounts. */
#ifndef NODE_REQUEST_ACCOUNTS_H
#define NODE_REQUEST_ACCOUNTS_H

#include "node/request/account.h"
#include "node/request/ticket.h"

struct accounts;

/* An account as it is known here. Read only, and valid until the next accounts_learn(). */
struct accounts_row {
    uint64_t id;
    /* False if only a ticket has been seen, but not the document. `is`, the account's data, then
     * has the defaults of a new account. */
    bool is_known;
    struct account account;
    uint32_t epoch;
    unsigned calls; /* the account's scripts that are running or waiting on this node */
};

/* Returns an empty index, which the caller owns. */
struct accounts *accounts_new(void);
void accounts_free(struct accounts *self_owned);

/* Adds or updates the account that `doc` stores. Other kinds of document are ignored. */
void accounts_learn(struct accounts *self, const struct doc *doc);

/* Return the effective account, borrowed, or NULL. Emails are compared without regard to case. */
const struct accounts_row *accounts_by_name(const struct accounts *self, const char *name);
const struct accounts_row *accounts_by_email(const struct accounts *self, const char *email);

/* Calls `fn` for each effective account, in the order of their ids. */
typedef void accounts_fn(void *arg, const struct accounts_row *row);
void accounts_each(const struct accounts *self, accounts_fn *fn, void *arg);

enum accounts_verdict {
    ACCOUNTS_GOOD,
    ACCOUNTS_FORGED, /* not signed by this cluster */
    ACCOUNTS_EXPIRED,
    ACCOUNTS_REVOKED,  /* issued before the account's logins were revoked */
    ACCOUNTS_DISABLED, /* by the operator */
    ACCOUNTS_GONE,     /* deleted, or another account has the name or the email */
    ACCOUNTS_VERDICTS
};

/* Checks a ticket's signature and expiry, and the state of its account. On ACCOUNTS_GOOD, `*row` is
 * the account, borrowed. */
enum accounts_verdict accounts_verify_ticket(struct accounts *self, const struct keys *keys,
                                             const char *ticket, uint64_t now_s,
                                             const struct accounts_row **row);

/* Counts a script against the account's quota. Returns false if the quota is used up. Otherwise
 * accounts_end_call() must follow. */
bool accounts_begin_call(struct accounts *self, uint64_t id);
void accounts_end_call(struct accounts *self, uint64_t id);

#endif
