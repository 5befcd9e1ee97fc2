/* blob_check: verifies a blob of an open store off the event loop, and quarantines a damaged one.
 * The store then lacks the blob, so it is fetched like any missing one. All functions are for the
 * loop's thread. */
#ifndef NODE_STORE_BLOB_CHECK_H
#define NODE_STORE_BLOB_CHECK_H

#include "node/store/blob_file.h"

struct store;
struct blob_check;

struct blob_checked {
    struct err err;   /* as for blob_file_open(); after ERR_CORRUPT the file is gone */
    uint64_t bytes;   /* the size of the file */
    int fd;           /* of a sound blob with BLOB_USE, else -1; steal_fd() keeps it open */
    const char *path; /* of a sound blob, for a helper process */
};

/* Borrows the result for the call. */
typedef void blob_check_fn(void *arg, struct blob_checked *result);

/* Calls `done` (may be NULL) from the loop, at the latest in store_close(). The handle is valid
 * until then. A large file that was sound within the last minute is not hashed again, unless it has
 * been written to. BLOB_BASE has no such time limit: an edit reads little of its base, and verifies
 * the files that it reads. */
struct blob_check *blob_check_start(struct store *store, const struct hash *hash, const char *ext,
                                    enum blob_access access, blob_check_fn *done, void *arg);

/* Withdraws the call of `done`. NULL is fine. */
void blob_check_cancel(struct blob_check *self);

/* Sets the function that is called after each quarantine. NULL removes it. Damaged secrets and
 * parcels are deleted instead, without a call. */
typedef void blob_damaged_fn(void *arg, const struct hash *hash);
void blob_check_watch(struct store *store, blob_damaged_fn *fn, void *arg);

#endif
