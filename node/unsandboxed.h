/* unsandboxed: the weaker restrictions that a node without a sandbox puts on tests and installers.
 * At startup the node prepares them here, probes which of them work, and settles the result.
 *
 * Without mounts, tests reach their environment and the harness by their paths in the data folder.
 * If tests run under their own user id, other users must therefore be able to traverse that
 * folder. */
#ifndef NODE_UNSANDBOXED_H
#define NODE_UNSANDBOXED_H

#include "node/options.h"
#include "runner/jail/restrictions.h"

struct unsandboxed {
    struct restrictions tests;
    struct restrictions installers;
    char *secrets[4]; /* owned: the data folder, the key file and the token file; NULL at the end */
    mode_t data_mode; /* the data folder's original permissions */
};

/* Prepares both restrictions for their probes, and as root lets others pass through the data
 * folder, which must exist. Borrows `program`; `self` must not move. Errors: ERR_IO. */
int unsandboxed_init(struct unsandboxed *self, const struct node_options *options,
                     const char *program, struct err *err) ERR_CHECKED;

/* Logs the results of the probes. Restores the data folder's mode unless tests or installers run as
 * another user. */
void unsandboxed_settle(const struct unsandboxed *self, const char *why_no_sandbox);

/* Appends its lines of the start banner. */
void unsandboxed_describe(const struct unsandboxed *self, struct buf *out);

/* Restores the mode of the data folder, and frees the paths. Accepts a zeroed struct. */
void unsandboxed_fini(struct unsandboxed *self);

#endif
