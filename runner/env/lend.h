/* lend: environments that nodes of one machine take from each other.
 *
 * Nodes of the same user may name one folder (--shared-envs). What one of them installed is linked
 * there, file by file, and from there into the data folder of another one: each has a folder of its
 * own, removes it when it likes, and the bytes are on the disk once.
 *
 *   SHARED/<content>/       packages and byte code, named by what was resolved; never changed
 *   SHARED/<content>.manifest  compared with the tree whenever it is taken
 *   SHARED/<content>.lock   held by the node that installs it, or that reads it; who dies, lets go
 *   SHARED/pyc/             byte code that all of them share (pyc.h)
 *
 * Only what was installed without running a stranger's code gets there, the folder belongs to the
 * user of the nodes, and no jail ever sees it. It is a cache: who finds nothing there installs.
 * lend_take(), lend_publish() and lend_trim() block: for helpers. */
#ifndef ENV_LEND_H
#define ENV_LEND_H

#include "proto/base/err.h"

struct lend_place {
    const char *shared;  /* the folder */
    const char *content; /* 64 hex digits */
};

/* Makes the folder where it is absent. Errors: ERR_FORBIDDEN it is another user's, or others may
 * write to it; ERR_IO. */
int lend_open(const char *shared, struct err *err) ERR_CHECKED;

/* Returns a descriptor whose owner is to install the content, owned; -1 when it is there already,
 * when somebody else installs it, or on any error. Does not block. */
int lend_begin(const struct lend_place *place);

/* Waits for the one who installs it, and links the tree to `dir`, which must be absent. After an
 * error a part may be there. A tree that is damaged or has no manifest is removed, so that
 * lend_publish() can replace it. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_UNAVAILABLE, ERR_IO. */
int lend_take(const struct lend_place *place, const char *dir, struct err *err) ERR_CHECKED;

/* Links a finished tree into the shared folder. One that is there stays. Errors: ERR_IO, also where
 * both are on different file systems. */
int lend_publish(const struct lend_place *place, const char *dir, struct err *err) ERR_CHECKED;

/* Removes the trees that no node has any more, and what was left half done. Errors: ERR_IO. */
int lend_trim(const char *shared, struct err *err) ERR_CHECKED;

#endif
