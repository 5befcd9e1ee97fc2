/* unsandboxed: the restrictions of a node that has no sandbox, and the modes of its data folder.
 *
 * Without mounts, tests reach their environment and the harness by their paths in the data folder.
 * If they have a user id of their own, other users must be able to pass through that folder. */
#ifndef NODE_UNSANDBOXED_H
#define NODE_UNSANDBOXED_H

#include "node/options.h"
#include "runner/jail/restrictions.h"

struct unsandboxed {
    struct restrictions tests;
    struct restrictions installers;
    char *secrets[4]; /* owned: the data folder, the key file and the token file; NULL at the end */
    mode_t data_mode; /* before unsandboxed_init() */
};

/* Prepares both restrictions for their probes, and as root lets others pass through the data
 * folder, which must exist. Borrows `program`; `self` must not move. Errors: ERR_IO. */
int unsandboxed_init(struct unsandboxed *self, const struct node_options *options,
                     const char *program, struct err *err) ERR_CHECKED;

/* After the probes: logs their results, and closes the data folder if no other user needs it. */
void unsandboxed_settle(const struct unsandboxed *self, const char *why_no_sandbox);

/* Prints the lines of the start banner. */
void unsandboxed_print(const struct unsandboxed *self);

/* Restores the mode of the data folder. Accepts zeros. */
void unsandboxed_fini(struct unsandboxed *self);

#endif
