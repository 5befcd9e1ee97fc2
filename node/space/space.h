/* space: keeps room on the disk of the data folder. What no unfinished evaluation needs is given
 * back before anybody is refused; where that is not enough, the node says that it is short of it.
 *
 * watermark.h says when, node/store/eviction.h what goes first. */
#ifndef NODE_SPACE_SPACE_H
#define NODE_SPACE_SPACE_H

#include "node/prepare/prepare.h"
#include "node/store/store.h"

struct event_base;
struct space;

struct space_config {
    struct event_base *base; /* borrowed, as are the next ones */
    struct store *store;
    struct prepare_host *prepare; /* its trees are in data/cache */
    struct env_store *envs;
    const char *data;
    uint64_t trees_max_bytes;
    uint64_t files_max_bytes; /* sources and outputs of evaluations, if the next one is 0 */
    uint64_t keep_bytes;      /* all of evaluations together; 0: results have no limit */
    uint64_t keep_ms;         /* sources and outputs, and results twice as long; 0: for ever */
    /* A worker hears of no deletion. So its trees expire as well, and `keep_ms` 0 means an hour. */
    bool is_worker;
};

/* Looks after the disk from now on. Returns owned. */
struct space *space_new(const struct space_config *config);
void space_free(struct space *self_owned); /* NULL is fine */

/* False while the disk is so full that the node takes no more work. */
bool space_is_short(const struct space *self);

/* Says whether so much fits on the disk now, beside what the node needs itself. If not, what can go
 * is given back: space_on_room() tells when that is done. */
bool space_has(struct space *self, uint64_t bytes);

/* Calls `fn` each time when something may have been given back, and when the node has become short
 * of room, or has it again. Two may be told; from the loop. */
typedef void space_room_fn(void *arg);
void space_on_room(struct space *self, space_room_fn *fn, void *arg);

#endif
