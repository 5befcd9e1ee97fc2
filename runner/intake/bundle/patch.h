/* patch: reads and writes a project that is stored as a base version plus an optional patch.
 *
 * Each of these layers is a bundle (compressed tar file) with a listing of its paths and hashes. A
 * patch has the files that differ from the base, and its listing also names the removed paths. A
 * base is never a patch. The hash of the whole tree is that of the merged listing. All calls
 * block. */
#ifndef INTAKE_PATCH_H
#define INTAKE_PATCH_H

#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/bundle/listing.h"

enum patched_layer {
    PATCHED_BASE,
    PATCHED_PATCH,
    PATCHED_SENT, /* during intake: the files of an upload */
    PATCHED_LAYERS,
};

struct patched {
    struct listing own[PATCHED_LAYERS]; /* the listing of each layer; empty if it is absent */
    struct listing merged;              /* the base's listing with the patch applied */
    struct buf bytes[PATCHED_LAYERS];   /* the encoded listings, into which the rows point */
    int fds[PATCHED_LAYERS];
};

/* Reads only the listings. Borrows the descriptors; either may be -1. Call patched_fini() after a
 * failure, too. Errors: ERR_CORRUPT, ERR_IO. */
int patched_open(struct patched *self, int base_fd, int patch_fd, struct err *err) ERR_CHECKED;
void patched_fini(struct patched *self);
#define owned_patched __attribute__((cleanup(patched_fini))) struct patched

/* Sets or replaces one layer; a replacement invalidates `merged`. Errors: ERR_CORRUPT, ERR_IO. */
int patched_set(struct patched *self, enum patched_layer layer, int fd,
                struct err *err) ERR_CHECKED;

/* Visits `rows`, which are rows of any layers in tree order, except for LISTING_REMOVED. A bundle
 * is decompressed only as far as needed, and each file is verified before the visitor's `end`.
 * Errors: as for bundle_walk(). */
int patched_walk(const struct patched *self, const struct listing *rows,
                 const struct bundle_visitor *visitor, void *arg, struct err *err) ERR_CHECKED;

/* Writes `rows` as a new bundle to the empty file `fd`, borrowed. Errors: those of patched_walk()
 * and of bundle_writer_end(). */
int patched_write(const struct patched *self, const struct listing *rows, bool is_listed, int fd,
                  struct bundle_facts *out, struct err *err) ERR_CHECKED;

/* Writes the merged tree as a bundle without a listing to an unnamed file in `dir_fd`, and sets
 * `*bytes` to its size. Returns the owned descriptor, or an error of patched_write(). */
int patched_flatten(const struct patched *self, int dir_fd, uint64_t *bytes,
                    struct err *err) ERR_CHECKED;

/* Like bundle_walk_submission(). `fd` is a patch to `base_fd`, unless that is negative. */
int patched_walk_project(int base_fd, int fd, const struct bundle_visitor *visitor, void *arg,
                         struct beside_reader *out, struct err *err) ERR_CHECKED;

#endif
