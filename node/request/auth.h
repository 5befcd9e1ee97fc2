/* auth: finds out who sends a request. access.h decides what they may do.
 *
 * Without a token file the node is open, and everybody is staff. With one, users send a bearer
 * token of it (RFC 6750). Tokens are held as BLAKE2b hashes and compared in constant time. Operator
 * routes always need the operator's token, made at the first start: behind a proxy every request
 * comes from the loopback, so an address proves nothing.
 *
 * People with an account send the ticket of their log-in (node/request/ticket.h). */
#ifndef NODE_REQUEST_AUTH_H
#define NODE_REQUEST_AUTH_H

#include "node/http/server.h"
#include "node/request/access.h"
#include "node/request/accounts.h"
#include "node/request/session.h"
#include "proto/base/hash.h"

struct auth;
struct store;

/* Reads the users' tokens (proto/base/token_line.h has the format). NULL: no file. Reads
 * the operator's token from `operator_file`, which is made (0600) where it is absent. Copies
 * `mesh_keys`, which is NULL without a key file. Borrows `store`, which has the log-outs; with
 * NULL, no session is valid. Returns owned. Errors: those of tokens_read(); ERR_INVALID for a token
 * shorter than 16 characters, an invalid line, and a token that is listed twice with different
 * fields. */
struct auth *auth_new(const char *token_file, const char *operator_file,
                      const struct keys *mesh_keys, struct store *store, struct err *err);
void auth_free(struct auth *self);

/* Identifies the sender by the Authorization header, or else by the cookie. */
struct viewer auth_viewer(const struct auth *self, const struct http_exchange *x);

/* Logs a browser in with `token`, and writes the value of its session cookie. The cookie gives no
 * operator rights. Errors: ERR_UNAUTHORIZED. */
int auth_log_in(const struct auth *self, const char *token, char out[SESSION_MAX],
                struct err *err) ERR_CHECKED;

/* Returns the fact of SESSION_LOG_OUTS that ends the sender's session, with its key in `key`. Its
 * revision is 0 if the sender has no valid session. */
struct doc_fact auth_log_out(const struct auth *self, const struct http_exchange *x,
                             char key[SESSION_MAX]);

/* Whether the node has no token file, so that everybody is staff. */
bool auth_is_open(const struct auth *self);

/* Returns a secret sum over the set of tokens in the token file, with their scopes and names. */
uint64_t auth_sum_tokens(const struct auth *self);

/* Returns the index of accounts against which tickets are checked. `self` owns it. */
struct accounts *auth_accounts(const struct auth *self);

/* Returns the borrowed keys of tickets and links. The last is derived from the operator's token,
 * and is valid only at this node. It signs only while there is no mesh key. */
const struct keys *auth_keys(const struct auth *self);

/* Returns the sender's account, borrowed until accounts_learn(), or NULL without a valid ticket. */
const struct accounts_row *auth_account(const struct auth *self, const struct http_exchange *x);

/* Counts a script against the quota of the sender's account, and sets `*account` to its id, or to 0
 * for other senders. Pass that value to auth_end_call() when the script ends. Errors: ERR_BUSY
 * quota. */
int auth_begin_call(const struct auth *self, const struct http_exchange *x, uint64_t *account,
                    struct err *err) ERR_CHECKED;
void auth_end_call(const struct auth *self, uint64_t account);

/* Writes a hash that identifies the sender's token or account, or "" for an anonymous sender. An
 * open node ignores tokens, unless `has_app_token` says that the bearer token belongs to an
 * application. */
void auth_user(const struct auth *self, const struct http_exchange *x, bool has_app_token,
               char out[HASH_HEX]);

#endif
