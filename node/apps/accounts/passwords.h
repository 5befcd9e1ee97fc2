/* passwords: hashes them with argon2id, which takes 64 MiB and a tenth of a second on purpose: each
 * in a child (`testmesh --helper password`), which gets the password through a pipe. Two run at a
 * time; others wait for their turn. All of it is for the loop's thread. */
#ifndef NODE_APPS_ACCOUNTS_PASSWORDS_H
#define NODE_APPS_ACCOUNTS_PASSWORDS_H

#include "proto/base/err.h"

#include <stdbool.h>

#define PASSWORDS_WAITING 256

struct event_base;
struct password_job;
struct passwords;

/* Returns owned; borrows `base` and `program`, this binary. */
struct passwords *passwords_new(struct event_base *base, const char *program);

/* Ends what runs, without its `done`. NULL is fine. */
void passwords_free(struct passwords *self_owned);

/* Called once, from the loop. `hash` is borrowed text: the new hash, or the one that the password
 * is right for; NULL where it is wrong. `err` is NULL, or says why nobody knows. */
typedef void password_done_fn(void *arg, const char *hash, const struct err *err);

/* Hashes a password, or checks it against `hash` where that is not NULL. Copies. Returns borrowed,
 * valid until `done`. Errors (NULL): ERR_BUSY busy-passwords. */
struct password_job *passwords_start(struct passwords *self, const char *password, const char *hash,
                                     password_done_fn *done, void *arg, struct err *err);

/* Nobody waits for it any more; `done` is not called. */
void passwords_drop(struct password_job *job);

/* `testmesh --helper password`: reads one request on standard input, writes a line. */
int helper_password_main(int argc, char **argv);

#endif
