/* walk: lists the stored files of a data folder or a backup in a fixed order, and verifies them.
 * The sweep, `verify`, backup and restore share it. The functions block, run in any thread, need no
 * open store, and leave the access times of blobs alone. */
#ifndef NODE_STORE_WALK_H
#define NODE_STORE_WALK_H

#include "node/doc/doc.h"
#include "proto/base/buf.h"
#include "proto/base/opt.h"

/* The kinds of files, in the order of a walk: logs and snapshots, final results, blobs, unpacked
 * projects and environments. A running node moves records from the log to a snapshot and from there
 * to a result, and stores blobs before the records that name them, so this order overlooks
 * nothing. */
enum walk_kind { WALK_RECORDS, WALK_RESULT, WALK_BLOB, WALK_TREE, WALK_ENV };

/* One file or cached folder. Its strings are valid until the next walk_next(). */
struct walk_file {
    enum walk_kind kind;
    const char *path;
    const char *name; /* the path relative to the root */
    bool may_be_torn; /* the newest segment of a log, whose last line may be incomplete */
    uint64_t id;      /* the evaluation, for a result */
    struct hash hash; /* the hash that names a blob, tree or environment */
    const char *ext;  /* the extension of a blob; static */
};

/* An iterator. Set the fields up to `after`, and zero the rest. */
struct walk {
    const char *root;           /* borrowed */
    enum walk_kind first, last; /* the kinds to list */
    const char *after;          /* resume after the file with this `name`; borrowed; or NULL */

    size_t next_area, next_folder, next_file;
    struct opt_list folders, files; /* the paths of the current listings */
};

void walk_fini(struct walk *self);
#define owned_walk __attribute__((cleanup(walk_fini))) struct walk

/* Finds the next file, skipping names that the store does not use. Returns 1, or 0 at the end.
 * Errors: ERR_IO a folder cannot be listed; the next call continues after it. */
int walk_next(struct walk *self, struct walk_file *out, struct err *err) ERR_CHECKED;

struct walk_content {
    uint64_t bytes;     /* the number of bytes read */
    struct buf records; /* the whole text of a log or snapshot, even if it is damaged */
    struct doc *doc;    /* the document of a sound result; owned */
};

void walk_content_fini(struct walk_content *self);
#define owned_walk_content __attribute__((cleanup(walk_content_fini))) struct walk_content

/* Verifies a file, and fills `out`, which must be zeroed. Errors: ERR_CORRUPT the file is damaged;
 * ERR_NOT_FOUND it is gone, or is a folder without recorded checksums; any other code: the check
 * could not be made. */
int walk_verify(const struct walk_file *file, struct walk_content *out,
                struct err *err) ERR_CHECKED;

#endif
