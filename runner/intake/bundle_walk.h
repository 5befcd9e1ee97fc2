/* bundle_walk: the items of a bundle and their content, one after the other. */
#ifndef INTAKE_BUNDLE_WALK_H
#define INTAKE_BUNDLE_WALK_H

#include "runner/intake/bundle.h"

/* Each returns 0, or an error that ends the walk. All but `begin` may be NULL. */
struct bundle_visitor {
    int (*begin)(void *arg, const struct tar_item *item, struct err *err);
    int (*content)(void *arg, const char *bytes, size_t len, struct err *err); /* in pieces */
    int (*end)(void *arg, const struct tar_item *item, struct err *err);
};

/* Reads the bundle in `fd`, borrowed, from its front. Errors: ERR_CORRUPT, ERR_IO, and those of the
 * visitor. */
int bundle_walk(int fd, const struct bundle_visitor *visitor, void *arg,
                struct err *err) ERR_CHECKED;

/* Visits the next item. Returns 1, or 0 at the end, or one of these errors. */
int bundle_walk_one(struct bundle_reader *reader, const struct bundle_visitor *visitor, void *arg,
                    struct err *err) ERR_CHECKED;

#endif
