/* pauses: the times before which git hosts want no more requests from this node.
 *
 * Hosts count requests for each token, and count clones apart from calls of their API. So one
 * sender's limit delays no other sender. Pure. */
#ifndef NODE_EVAL_PAUSES_H
#define NODE_EVAL_PAUSES_H

#include "runner/git/url.h"

enum pause_kind { PAUSE_CLONES, PAUSE_STATUSES };

struct pause {
    uint64_t key;
    uint64_t until_ms; /* monotonic, as are all times here */
};

/* Starts zeroed. */
struct pauses {
    struct pause *items;
    size_t count, capacity;
};

/* A hash of the kind, the repository's host and port, and the token (NULL: none). */
uint64_t pauses_key(enum pause_kind kind, const struct git_url *url, const char *token);

/* Adds a pause, which shortens no other, and forgets those that are over. */
void pauses_add(struct pauses *self, struct pause pause, uint64_t now_ms);

/* The end of the key's pause, which may be in the past; 0 if there is none. */
uint64_t pauses_until_ms(const struct pauses *self, uint64_t key);

void pauses_fini(struct pauses *self);

#endif
