/* checkout: which files git tracks, and which it ignores. It runs no code of a repository, so the
 * checkout may belong to anybody. All paths are real paths. A file that cannot be read counts as
 * empty. */
#ifndef CLI_CHECKOUT_H
#define CLI_CHECKOUT_H

#include "cli/gitignore.h"
#include "proto/base/opt.h"

struct checkout {
    size_t strip;             /* the length of its top's path, with a final slash */
    struct opt_list tracked;  /* relative to the top, sorted */
    struct gitignore ignored; /* of the user, the repository, and the folders entered so far */
};

/* Returns the checkout whose top is `folder`, owned, or NULL if there is none. */
struct checkout *checkout_open(const char *folder);

/* Returns the checkout around `folder`, owned, with the patterns of the folders above it. Without
 * one, the result tracks nothing, and has the patterns of the folders above, up to the home folder.
 * A checkout or a folder that ignores `folder` as a whole does not count. */
struct checkout *checkout_find(const char *folder);

/* Appends the patterns of the folder's .gitignore to `self->ignored`. */
void checkout_enter(struct checkout *self, const char *folder);

/* Whether git tracks `path` or anything in it. The path must be the top, or lie below it. */
bool checkout_tracks(const struct checkout *self, const char *path);

void checkout_free(struct checkout *self_owned);

#endif
