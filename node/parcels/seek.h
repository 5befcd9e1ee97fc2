/* seek: whether a node installs an environment itself or gets it from a peer. Pure.
 *
 * It asks its peers. If one has the parcel, it fetches that. If one is installing it, it follows
 * that one, asking again and again. If one with a lower id seeks it too, it asks all once more; so
 * of nodes that begin together one installs, and none wait in a circle. Otherwise it installs, as
 * it does when the peer that it follows fails or is silent: nobody waits for a second failure. */
#ifndef NODE_PARCELS_SEEK_H
#define NODE_PARCELS_SEEK_H

#include "proto/wire/message.h"

#define SEEK_PEERS_MAX 16
#define SEEK_TICK_MS   50
#define SEEK_ROUND_MS  500  /* for the answers of all peers */
#define SEEK_SILENT_MS 3000 /* of the peer that is followed */

enum seek_action {
    SEEK_WAIT,
    SEEK_ASK,     /* all of `peers`, again */
    SEEK_FETCH,   /* from the peer of the event; no more steps */
    SEEK_INSTALL, /* no more steps */
};

struct seek {
    uint64_t self;
    uint64_t peers[SEEK_PEERS_MAX]; /* only one, once it follows */
    size_t peer_count;
    uint32_t awaited; /* a bit for each that has not answered in this round */
    bool yields;      /* to a lower id, in this round */
    bool is_following;
    uint64_t due_ms;
};

/* A peer's answer, or its own question, which says WIRE_PARCEL_SOUGHT. With `peer` 0, a tick. */
struct seek_event {
    uint64_t now_ms;
    uint64_t peer;
    enum wire_parcel_state state;
};

/* After `peers`, SEEK_PEERS_MAX at most, were asked. Copies. */
void seek_init(struct seek *self, uint64_t node, const uint64_t *peers, size_t count,
               uint64_t now_ms);

enum seek_action seek_step(struct seek *self, const struct seek_event *event);

#endif
