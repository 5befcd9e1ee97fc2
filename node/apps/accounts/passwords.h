/* passwords: hashes and verifies passwords for the account routes. Argon2id deliberately takes 64
 * MiB and a tenth of a second, so each job runs in a child (`testmesh --helper password`), which
 * gets the password through a pipe. Two jobs run at a time, and the others queue. Use it only on
 * the event loop's thread. */
#ifndef NODE_APPS_ACCOUNTS_PASSWORDS_H
#define NODE_APPS_ACCOUNTS_PASSWORDS_H

#include "proto/base/err.h"

#define PASSWORDS_WAITING 256

struct event_base;
struct password_job;
struct passwords;

/* Returns owned; borrows `base` and `program`, this binary. */
struct passwords *passwords_new(struct event_base *base, const char *program);

/* Cancels all jobs without calling their `done`. Accepts NULL. */
void passwords_free(struct passwords *self_owned);

/* Called once, from the event loop. `hash` is borrowed: the new hash, or the hash that the password
 * matched. It is NULL for a wrong password, and if the job failed; only then is `err` set. */
typedef void password_done_fn(void *arg, const char *hash, const struct err *err);

/* Hashes a password, or checks it against `hash` where that is not NULL. Copies. Returns borrowed,
 * valid until `done`. Errors (NULL): ERR_BUSY busy-passwords. */
struct password_job *passwords_start(struct passwords *self, const char *password, const char *hash,
                                     password_done_fn *done, void *arg, struct err *err);

/* Cancels and frees a job without calling its `done`. */
void passwords_drop(struct password_job *job);

/* `testmesh --helper password`: reads one request on standard input, writes a line. */
int helper_password_main(int argc, char **argv);

#endif
