/* blob_check: verifies a blob (a stored file that is named by its hash) in a thread, before it is
 * used. A damaged blob is moved to quarantine/. The store then lacks it, so it is fetched from a
 * peer like any missing one. Call all functions from the event loop's thread. */
#ifndef NODE_STORE_BLOB_CHECK_H
#define NODE_STORE_BLOB_CHECK_H

#include "node/store/blob_file.h"

struct store;
struct blob_check;

struct blob_checked {
    struct err err;   /* ERR_NOT_FOUND, ERR_UNAVAILABLE, or ERR_CORRUPT: the file was removed */
    uint64_t bytes;   /* the size of the file */
    int fd;           /* open for a sound blob with BLOB_USE, else -1; keep it with steal_fd() */
    const char *path; /* the path of a sound blob, for a helper process; else NULL */
};

/* Receives the result, which is valid only during the call. */
typedef void blob_check_fn(void *arg, struct blob_checked *result);

/* Starts a check, and calls `done` (may be NULL) from the loop, at the latest in store_close(). The
 * handle is valid until then.
 *
 * A large file that was sound within the last minute is not hashed again, unless it has been
 * written to. BLOB_BASE, for the archive that a patch applies to, has no such time limit: a patch
 * reads little of its base, and verifies the files that it reads. */
struct blob_check *blob_check_start(struct store *store, const struct hash *hash, const char *ext,
                                    enum blob_access access, blob_check_fn *done, void *arg);

/* Ensures that `done` is not called. `self` may be NULL. */
void blob_check_cancel(struct blob_check *self);

/* Sets the function that is called after each quarantine. NULL removes it. Damaged secrets and
 * compressed environments are deleted instead, without a call. */
typedef void blob_damaged_fn(void *arg, const struct hash *hash);
void blob_check_watch(struct store *store, blob_damaged_fn *fn, void *arg);

#endif
