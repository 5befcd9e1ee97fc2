/* pauses: remembers until when a git host's rate limit forbids further requests from this node.
 * Cloning and the posting of commit statuses consult it. Pure.
 *
 * Hosts count requests for each token, and count clones apart from calls of their API. Pauses are
 * keyed in the same way, so one user's limit delays no other user. */
#ifndef NODE_EVAL_PAUSES_H
#define NODE_EVAL_PAUSES_H

#include "runner/git/url.h"

enum pause_kind { PAUSE_CLONES, PAUSE_STATUSES };

struct pause {
    uint64_t key;
    uint64_t until_ms; /* monotonic, as are all times here */
};

/* A zeroed struct is empty. */
struct pauses {
    struct pause *items;
    size_t count, capacity;
};

/* Returns a hash of the kind, the repository's host and port, and the token, which may be NULL. */
uint64_t pauses_key(enum pause_kind kind, const struct git_url *url, const char *token);

/* Adds a pause unless its key has a longer one already, and then forgets the pauses that are
 * over. */
void pauses_add(struct pauses *self, struct pause pause, uint64_t now_ms);

/* Returns the end of the key's pause, which may be in the past; 0 if there is none. */
uint64_t pauses_until_ms(const struct pauses *self, uint64_t key);

void pauses_fini(struct pauses *self);

#endif
