/* lend: shares installed environments between the nodes of one machine.
 *
 * Nodes of the same user may name a common folder with --shared-envs. A node hard-links the files
 * that it has installed into that folder, and other nodes link them from there into their data
 * folders. Each node can remove its own copy at any time, and the bytes are on the disk once.
 *
 *     SHARED/<content>/          packages and byte code; never changed
 *     SHARED/<content>.manifest  checksums, verified whenever a node takes the tree
 *     SHARED/<content>.lock      locked with flock() while a node installs or reads the tree
 *     SHARED/pyc/                byte code that all environments share (pyc.h)
 *
 * Only environments that were installed without running untrusted code are shared. The folder
 * belongs to the nodes' user, and no sandbox sees it. It is only a cache: on a miss, a node
 * installs the packages itself. lend_take(), lend_publish() and lend_trim() block, so they run in
 * helper processes. */
#ifndef ENV_LEND_H
#define ENV_LEND_H

#include "proto/base/err.h"

struct lend_place {
    const char *shared;  /* the path of the shared folder */
    const char *content; /* the hash of the resolved packages, as 64 hex digits */
};

/* Creates the shared folder if it is missing. Errors: ERR_FORBIDDEN if it belongs to another user
 * or others may write to it; ERR_IO. */
int lend_open(const char *shared, struct err *err) ERR_CHECKED;

/* Claims the installation of this environment, without blocking. Returns a locked descriptor, which
 * the caller closes after installing. Returns -1 if the environment exists, if another node holds
 * the lock, or on any error. */
int lend_begin(const struct lend_place *place);

/* Waits for any node that is installing the environment, and links it to `dir`, which must not
 * exist. An error may leave `dir` partly filled. A shared tree that is damaged or has no manifest
 * is removed, so that lend_publish() can replace it. Errors: ERR_NOT_FOUND, ERR_CORRUPT,
 * ERR_UNAVAILABLE, ERR_IO. */
int lend_take(const struct lend_place *place, const char *dir, struct err *err) ERR_CHECKED;

/* Links the finished environment `dir` into the shared folder, unless it is there already. Errors:
 * ERR_IO, also if the two are on different file systems. */
int lend_publish(const struct lend_place *place, const char *dir, struct err *err) ERR_CHECKED;

/* Removes the shared trees that no node uses any more, and unfinished ones. Errors: ERR_IO. */
int lend_trim(const char *shared, struct err *err) ERR_CHECKED;

#endif
