/* account: a person's document: what its facts (node/doc/doc_facts.h) say. Pure.
 *
 *   fact        value
 *   account     JSON: who it is, the password's hash, what it may do
 *   epoch       nothing: its revision is the epoch. A fact of its own, so that no change of the
 *               account that another node makes at the same time takes a revocation back
 *   room/…      the programs of a room (room.h)
 *
 * Revisions are times, in ms or (an epoch's) in s: so of two changes at two nodes, neither of which
 * had heard of the other, the later one stands. */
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
#define ACCOUNT_PASSWORD_MIN 8 /* characters of a password that its user changes */
#define ACCOUNT_HASH_MAX     127

#define ACCOUNT_CALLS     8
#define ACCOUNT_SEARCHES  2
#define ACCOUNT_CALLS_MAX 10000
#define ACCOUNT_LOGIN_S   14400 /* that a log-in is good for */

struct account {
    char *name; /* owned, as are the next ones */
    char *email;
    char *hash; /* of the password: argon2id, as libsodium writes it */
    uint64_t created_ms;
    uint32_t calls;    /* at once, on each node */
    uint32_t searches; /* open ones, in the whole mesh */
    unsigned scopes;
    bool is_disabled;
    bool is_deleted; /* the other fields then say nothing about the person */
};

void account_fini(struct account *self);

/* Checks what somebody wants to be called. Errors: ERR_UNPROCESSABLE bad-account. */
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

/* Reads such a value; account_fini() in any case. Errors: ERR_INVALID. */
int account_read(struct account *self, const char *text, struct err *err) ERR_CHECKED;

/* Changes `self` as an operator says: {"scopes": ["run", "evaluate"], "calls": 8, "searches": 2,
 * "disabled": false}, of which each is optional. Errors: ERR_UNPROCESSABLE bad-account; then `self`
 * may be changed in part. */
int account_change(struct account *self, const json_t *changes, struct err *err) ERR_CHECKED;

/* Writes the members that account_change() reads into an open object. */
void account_put_rights(const struct account *self, struct json_out *out);

/* The revision for a change of a fact: `now`, or more if the fact or an earlier change of this
 * node,
 * `*last`, which is brought up to date, has as much. */
uint64_t account_rev(const struct doc *doc, const char *key, uint64_t now, uint64_t *last);

/* The epoch of an account's document; tickets of earlier ones are void. */
uint32_t account_epoch(const struct doc *doc);

#endif
