/* account: one user's account, as stored in a replicated document. It does no I/O. The document
 * consists of facts (node/doc/doc_facts.h), each with a key, a value and a revision:
 *
 *   key         value
 *   account     JSON with the name, the email, the password's hash and the permissions
 *   epoch       none; raising its revision revokes all logins. It is a separate fact, so that
 *               a concurrent change of the account on another node cannot undo a revocation
 *   room/…      a set of programs that the user has saved
 *
 * Revisions are timestamps in milliseconds, or in seconds for the epoch. If two nodes change a fact
 * concurrently, the later change therefore wins. */
#ifndef NODE_REQUEST_ACCOUNT_H
#define NODE_REQUEST_ACCOUNT_H

#include "node/doc/doc.h"
#include "proto/base/json.h"
#include "proto/base/scopes.h"

#define ACCOUNT_FACT       "account"
#define ACCOUNT_FACT_EPOCH "epoch"
#define ACCOUNT_ROOM       "room/"

#define ACCOUNT_NAME_MAX     64  /* bytes */
#define ACCOUNT_EMAIL_MAX    254 /* bytes */
#define ACCOUNT_PASSWORD_MAX 1024
#define ACCOUNT_PASSWORD_MIN 8 /* characters; applies when users change their own password */
#define ACCOUNT_HASH_MAX     127

#define ACCOUNT_CALLS     8
#define ACCOUNT_SEARCHES  2
#define ACCOUNT_CALLS_MAX 10000
#define ACCOUNT_LOGIN_S   14400 /* the lifetime of a login */

struct account {
    char *name; /* all three strings are owned */
    char *email;
    char *hash; /* of the password: argon2id, as libsodium writes it */
    uint64_t created_ms;
    uint32_t calls;    /* the limit of concurrent scripts on each node */
    uint32_t searches; /* the limit of unfinished stress tests in the whole mesh */
    unsigned scopes;
    bool is_disabled;
    bool is_deleted; /* the other fields then say nothing about the person */
};

void account_fini(struct account *self);

/* Validates a user name and an email address. Errors: ERR_UNPROCESSABLE bad-account. */
int account_check(const char *name, const char *email, struct err *err) ERR_CHECKED;

/* Checks the fields of a change of one's own password; either may be NULL. Errors:
 * ERR_UNPROCESSABLE bad-account. */
int account_check_passwords(const char *current, const char *wanted, struct err *err) ERR_CHECKED;

/* Returns the facts that delete the account of `doc`, owned. They borrow from `doc` and from
 * `value`, which is filled here. They overwrite the person's data and rooms, and no other change
 * wins over them. */
struct doc_fact *account_deletion(const struct doc *doc, struct buf *value, size_t *count);

/* Appends the value of ACCOUNT_FACT. */
void account_write(const struct account *self, struct buf *out);

/* Parses the value of ACCOUNT_FACT. Call account_fini() even after an error. Errors:
 * ERR_INVALID. */
int account_read(struct account *self, const char *text, struct err *err) ERR_CHECKED;

/* Applies an operator's changes, such as {"scopes": ["run", "evaluate"], "calls": 8, "searches": 2,
 * "disabled": false}. Each field is optional. Errors: ERR_UNPROCESSABLE bad-account, after which
 * `self` may be partly changed. */
int account_change(struct account *self, const json_t *changes, struct err *err) ERR_CHECKED;

/* Writes the fields that account_change() reads into an open JSON object. */
void account_put_rights(const struct account *self, struct json_out *out);

/* Returns the revision for a change of the fact `key`, and stores it in `*last`. It is `now`,
 * raised if necessary above the fact's current revision and above `*last`, the previous revision
 * that this node issued. `doc` may be NULL. */
uint64_t account_rev(const struct doc *doc, const char *key, uint64_t now, uint64_t *last);

/* Returns the account's epoch. Login tickets from an earlier epoch are revoked. */
uint32_t account_epoch(const struct doc *doc);

#endif
