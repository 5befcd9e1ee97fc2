/* space: keeps free space on the disk of the data folder, and enforces the operator's limits on
 * size and age. Files are evicted before any request is refused, except those of unfinished
 * evaluations, of assignments and, unless the operator has set a limit, of classes. If that is not
 * enough, the node is short of space, takes no work, and logs what the operator can delete.
 *
 * watermark.h decides when to evict, and node/store/eviction.h chooses the files. */
#ifndef NODE_SPACE_SPACE_H
#define NODE_SPACE_SPACE_H

#include "node/prepare/prepare.h"
#include "node/store/store.h"

struct event_base;
struct space;

struct space_config {
    struct event_base *base; /* borrowed, as are the other pointers */
    struct store *store;
    struct prepare_host *prepare; /* owns the unpacked projects (trees) in data/cache */
    struct env_store *envs;
    const char *data;
    uint64_t trees_max_bytes;
    uint64_t files_max_bytes; /* the limit for sources and outputs, if `keep_bytes` is 0 */
    uint64_t keep_bytes; /* the limit for those and results together; 0: results have no limit */
    uint64_t keep_ms;    /* how long sources and outputs stay, results twice as long; 0: for ever */
    /* A worker is not told about deletions, so its trees expire too, and `keep_ms` 0 means an
     * hour. */
    bool is_worker;
};

/* Starts checking the disk periodically. Returns owned. */
struct space *space_new(const struct space_config *config);
void space_free(struct space *self_owned); /* NULL is fine */

/* Returns true while the disk is so full that the node takes no more work. */
bool space_is_short(const struct space *self);

/* Says whether `bytes` fit on the disk now, beside the node's own reserve. If not, starts an
 * eviction, at whose end the listeners are called. */
bool space_request(struct space *self, uint64_t bytes);

/* Adds a listener; there can be two. It is called on the event loop after each eviction, and when
 * the node becomes short of space or recovers. */
typedef void space_listener_fn(void *arg);
void space_add_listener(struct space *self, space_listener_fn *fn, void *arg);

#endif
