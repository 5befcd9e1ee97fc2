/* listing: the paths of a project, with the hash of each file. A listing is stored with the
 * project's bundle (compressed tar file), so that two versions can be compared without reading
 * their files. A *patch* lists the differences from an earlier version, the *base*. No I/O.
 *
 * An encoded row is its kind (1 byte), size (8 bytes, little-endian), hash (32 bytes) and path with
 * a terminating zero. Rows are sorted by path, with each folder directly before its content. */
#ifndef INTAKE_LISTING_H
#define INTAKE_LISTING_H

#include "proto/base/buf.h"
#include "proto/base/hash.h"
#include "runner/intake/bundle/tar.h"

#define LISTING_AT_HASH 9 /* the offset of the hash in an encoded row */

enum listing_kind {
    LISTING_FILE = 'f',
    LISTING_EXECUTABLE = 'x',
    LISTING_LINK = 'l',
    LISTING_FOLDER = 'd',
    LISTING_REMOVED = '-', /* in a patch: this path of the base is gone */
};

struct listing_row {
    const char *path;    /* borrowed */
    struct hash hash;    /* of a file's content or a link's target; else zero */
    uint64_t size_bytes; /* of the content or target; else zero */
    enum listing_kind kind;
    unsigned layer; /* the bundle that has the content (patch.h); not encoded */
};

/* A zeroed listing is empty. Each `out` below must be empty, and borrows the paths of the
 * inputs. */
struct listing {
    struct listing_row *rows;
    size_t count, capacity;
};

void listing_fini(struct listing *self);
#define owned_listing __attribute__((cleanup(listing_fini))) struct listing

void listing_add(struct listing *self, const struct listing_row *row);

/* Returns NULL if no row has this path. */
const struct listing_row *listing_find(const struct listing *self, const char *path);

/* Returns the row for a tar item, borrowing its path. The caller must add the hash of a file. */
struct listing_row listing_row_of(const struct tar_item *item);

/* Compares everything but the layers. */
bool listing_row_equals(const struct listing_row *a, const struct listing_row *b);

/* Appends the encoded row. */
void listing_put_row(struct buf *out, const struct listing_row *row);

/* Decodes and validates rows, and gives each the layer `layer`. Errors: ERR_CORRUPT. */
int listing_read(struct listing *out, const char *bytes, size_t len, unsigned layer,
                 struct err *err) ERR_CHECKED;

/* The hash of the encoded rows, which names the tree. */
struct hash listing_hash(const struct listing *self);

/* Applies a patch. The result has no LISTING_REMOVED. */
void listing_merge(struct listing *out, const struct listing *base, const struct listing *patch);

/* Finds the patch that turns `base` into `tree`, with the folders above its changed rows. */
void listing_diff(struct listing *out, const struct listing *base, const struct listing *tree);

/* Says whether the patch both adds and supersedes at most a tenth of the base. */
bool listing_is_small(const struct listing *patch, const struct listing *base);

/* Sets `is_used[i]` if row i of the base is part of the patched tree. */
void listing_mark_used(const struct listing *base, const struct listing *patch, bool *is_used);

#endif
