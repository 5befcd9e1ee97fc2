/* walk: lists the stored files of a data folder or a backup in a fixed order, and verifies them.
 * The sweep, `verify`, backup and restore share it. The functions block, run in any thread, need no
 * open store, and leave the access times of blobs alone. */
#ifndef NODE_STORE_WALK_H
#define NODE_STORE_WALK_H

#include "node/doc/doc.h"
#include "proto/base/buf.h"
#include "proto/base/opt.h"

/* A walk has this order. A running node moves records from the log to a snapshot and from there to
 * a result, and stores blobs before the records that name them, so a walk overlooks none. */
enum walk_kind { WALK_RECORDS, WALK_RESULT, WALK_BLOB, WALK_TREE, WALK_ENV };

/* Its texts are borrowed until the next walk_next(). */
struct walk_file {
    enum walk_kind kind;
    const char *path;
    const char *name; /* below the root */
    bool may_be_torn; /* it is the newest segment of a log */
    uint64_t id;      /* of a result */
    struct hash hash; /* of a blob, tree or environment */
    const char *ext;  /* of a blob; static */
};

/* Set the first fields, and leave the others zero. */
struct walk {
    const char *root;           /* borrowed */
    enum walk_kind first, last; /* the kinds to list */
    const char *after;          /* borrowed: continues behind this name; or NULL */

    size_t next_area, next_folder, next_file;
    struct opt_list folders, files; /* paths */
};

void walk_fini(struct walk *self);
#define owned_walk __attribute__((cleanup(walk_fini))) struct walk

/* Finds the next file that has a name of ours. Returns 1, or 0 at the end. Errors: ERR_IO a folder
 * cannot be listed; the next call continues behind it. */
int walk_next(struct walk *self, struct walk_file *out, struct err *err) ERR_CHECKED;

struct walk_content {
    uint64_t bytes;     /* that were read */
    struct buf records; /* the whole text, also of a damaged file (line.h) */
    struct doc *doc;    /* of a sound result; owned */
};

void walk_content_fini(struct walk_content *self);
#define owned_walk_content __attribute__((cleanup(walk_content_fini))) struct walk_content

/* Verifies a file, and fills `out`, which is zero before. Errors: ERR_CORRUPT it is damaged;
 * ERR_NOT_FOUND it is gone, or has no manifest; any other code: the check could not be made. */
int walk_verify(const struct walk_file *file, struct walk_content *out,
                struct err *err) ERR_CHECKED;

#endif
