/* catch_up: decides when a starting node has copied enough documents to respond to clients. It is a
 * state machine without I/O, which node/mesh/joining.c drives. A round is one comparison of the
 * store with a peer's, including the copying of missing records.
 *
 *   WAITING ──> DONE    a round has finished with every live full peer
 *      │         ^
 *      └──> STALE       nothing has arrived for a while; the node serves with a warning
 *
 * A round with an empty peer proves nothing to an empty node: both may be waiting for a third node
 * that has the data. They found a new mesh only when all join addresses of both have responded. */
#ifndef NODE_SYNC_CATCH_UP_H
#define NODE_SYNC_CATCH_UP_H

#include "proto/wire/message.h"

/* How long after the start the node waits for peers that are slower than the first. */
#define CATCH_UP_GRACE_MS 250
/* After this time without progress, a node that has data serves as STALE. */
#define CATCH_UP_ALONE_MS 10000
/* The same timeout for an empty node that has reached only empty peers. */
#define CATCH_UP_EMPTY_MS 30000

/* The state only moves down this list. */
enum catch_up_state { CATCH_UP_WAITING, CATCH_UP_STALE, CATCH_UP_DONE };

/* The status of the addresses of --join. If they differ, the highest value counts. */
enum catch_up_joins {
    CATCH_UP_JOINS_SELF,     /* there is no address, or only this node's own */
    CATCH_UP_JOINS_ANSWERED, /* each address belongs to a live member */
    CATCH_UP_JOINS_SILENT,   /* an address has no live member, or a name does not resolve */
};

struct catch_up_config {
    bool is_empty;        /* the node was told to join, and has not finished its first copy */
    bool remembers_peers; /* the node knew other nodes before this start */
    bool allow_single;    /* it waits only for peers that it reaches; excludes `is_empty` */
};

enum catch_up_event_kind {
    /* Carries `joins` and `is_last`. Only a tick changes the state, so that news of several peers
     * count together. The caller sends one after each batch of other events, and at
     * catch_up_deadline(). */
    CATCH_UP_TICK,
    CATCH_UP_PEER,    /* the full node `peer` is live (is_live), or no longer */
    CATCH_UP_RETIRED, /* `peer` will not return, so its data is no longer awaited */
    CATCH_UP_COPIED,  /* a missing record from `peer` is durable */
    CATCH_UP_ROUND,   /* a round with `peer` has finished; it described its store as `store` */
};

struct catch_up_event {
    enum catch_up_event_kind kind;
    uint64_t now_ms; /* monotonic */
    uint64_t peer;
    bool is_live;
    enum wire_store store;
    enum catch_up_joins joins;
    bool is_last; /* all other nodes are retired, so this one has the data of the mesh */
};

enum catch_up_effect {
    CATCH_UP_NOTHING,
    CATCH_UP_RETRY,   /* ping the silent addresses, and start the rounds of catch_up_needs() */
    CATCH_UP_CHANGED, /* catch_up_state() has a new value */
};

struct catch_up;

/* Returns owned; copies `config`. */
struct catch_up *catch_up_new(const struct catch_up_config *config, uint64_t now_ms);
void catch_up_free(struct catch_up *self_owned);

/* Handles one event, and returns what the caller must do. Ignores all events after
 * CATCH_UP_DONE. */
enum catch_up_effect catch_up_step(struct catch_up *self, const struct catch_up_event *event);

/* Returns the time of the next tick; UINT64_MAX when the node has caught up. */
uint64_t catch_up_deadline(const struct catch_up *self);

enum catch_up_state catch_up_state(const struct catch_up *self);

/* Says whether a round with `peer` could help this node to catch up. */
bool catch_up_needs(const struct catch_up *self, uint64_t peer);

/* Returns how this node describes its store in the rounds of its peers. */
enum wire_store catch_up_store(const struct catch_up *self);

#endif
