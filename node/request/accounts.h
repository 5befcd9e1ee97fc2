/* accounts: all accounts that this node knows, to be found by name. Pure: it learns from documents,
 * and whoever asks says what time it is.
 *
 * Two nodes may let the same name sign up at the same moment. Of two accounts with one name or one
 * email the earlier one counts, everywhere; the other one is as if it were not there. */
#ifndef NODE_REQUEST_ACCOUNTS_H
#define NODE_REQUEST_ACCOUNTS_H

#include "node/request/account.h"
#include "node/request/ticket.h"

struct accounts;

/* An account as it is known here. Read only, and valid until the next accounts_learn(). */
struct accounts_row {
    uint64_t id;
    bool is_known; /* its document is here; else only a ticket of it was seen, and `is` is that of a
                      new account */
    struct account is;
    uint32_t epoch;
    unsigned calls; /* that run or wait here, for accounts_begin_call() */
};

/* Returns owned. */
struct accounts *accounts_new(void);
void accounts_free(struct accounts *self_owned);

/* Takes in a document with facts, as it is by now. One that is no account is ignored. */
void accounts_learn(struct accounts *self, const struct doc *doc);

/* Returns the account that counts, borrowed; NULL for none. The case of an email is no matter. */
const struct accounts_row *accounts_by_name(const struct accounts *self, const char *name);
const struct accounts_row *accounts_by_email(const struct accounts *self, const char *email);

/* Returns the account by its id, borrowed; NULL if it is not known here, or does not count. */
const struct accounts_row *accounts_by_id(const struct accounts *self, uint64_t id);

/* Calls `fn` for each account that counts, in the order of their ids. */
typedef void accounts_fn(void *arg, const struct accounts_row *row);
void accounts_each(const struct accounts *self, accounts_fn *fn, void *arg);

/* How many are known. */
size_t accounts_count(const struct accounts *self);

enum accounts_verdict {
    ACCOUNTS_GOOD,
    ACCOUNTS_FORGED, /* not signed by this cluster */
    ACCOUNTS_EXPIRED,
    ACCOUNTS_REVOKED,  /* of an earlier epoch */
    ACCOUNTS_DISABLED, /* by the operator */
    ACCOUNTS_GONE,     /* deleted, or another account has the name or the email */
    ACCOUNTS_VERDICTS
};

/* Judges a ticket. ACCOUNTS_GOOD: `row` gets its account, borrowed. */
enum accounts_verdict accounts_verify_ticket(struct accounts *self, const struct keys *keys,
                                             const char *ticket, uint64_t now_s,
                                             const struct accounts_row **row);

/* Counts a script of an account. False if it has as many as it may have; else accounts_end_call()
 * must follow. */
bool accounts_begin_call(struct accounts *self, uint64_t id);
void accounts_end_call(struct accounts *self, uint64_t id);

#endif
