/* bundle_walk: streams the items of a bundle, the compressed tar file of one project, to a visitor
 * without unpacking them to the disk. The functions block. */
#ifndef INTAKE_BUNDLE_WALK_H
#define INTAKE_BUNDLE_WALK_H

#include "runner/intake/bundle/beside.h"
#include "runner/intake/bundle/bundle.h"

/* The callbacks for each item. They return 0, or an error that ends the walk. All but `begin` may
 * be NULL. */
struct bundle_visitor {
    int (*begin)(void *arg, const struct tar_item *item, struct err *err);
    /* Called for each chunk of a file. */
    int (*content)(void *arg, const char *bytes, size_t len, struct err *err);
    int (*end)(void *arg, const struct tar_item *item, struct err *err);
};

/* Rewinds `fd`, which stays open, and visits all items of the project. Errors: ERR_CORRUPT, ERR_IO,
 * and those of the visitor. */
int bundle_walk(int fd, const struct bundle_visitor *visitor, void *arg,
                struct err *err) ERR_CHECKED;

/* The same for the whole submission (beside.h), with the paths that the items have there. Folders
 * may be missing. `out` is zeroed, or NULL. */
int bundle_walk_submission(int fd, const struct bundle_visitor *visitor, void *arg,
                           struct beside_reader *out, struct err *err) ERR_CHECKED;

/* Visits the next item. Returns 1, 0 at the end of the bundle, or an error of bundle_walk(). */
int bundle_walk_one(struct bundle_reader *reader, const struct bundle_visitor *visitor, void *arg,
                    struct err *err) ERR_CHECKED;

#endif
