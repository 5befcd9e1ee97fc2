/* seek: decides whether a node installs an environment itself or fetches it from a peer, as a
 * compressed parcel. Pure; parcels.c sends the messages.
 *
 * The node asks its peers. If a peer has the parcel, the node fetches it. If a peer is installing
 * it, the node follows that peer, which means polling it. If a peer with a lower id seeks it too,
 * the node asks all peers again; so among nodes that begin together one installs, and none wait in
 * a circle. Otherwise the node installs. It also does so when the followed peer fails or falls
 * silent, rather than wait for a second failure. */
#ifndef NODE_ENV_TRANSFER_SEEK_H
#define NODE_ENV_TRANSFER_SEEK_H

#include "proto/wire/message.h"

#define SEEK_PEERS_MAX 16
#define SEEK_TICK_MS   50
#define SEEK_ROUND_MS  500  /* the timeout for the responses of all peers */
#define SEEK_SILENT_MS 3000 /* the timeout for a response of the followed peer */

enum seek_action {
    SEEK_WAIT,
    SEEK_ASK,     /* ask all of `peers` again */
    SEEK_FETCH,   /* fetch from the event's peer; this ends the search */
    SEEK_INSTALL, /* install locally; this ends the search */
};

struct seek {
    uint64_t self;
    uint64_t peers[SEEK_PEERS_MAX]; /* only the followed peer, if `is_following` */
    size_t peer_count;
    uint32_t awaited; /* a bit for each peer that has not responded in this round */
    bool yields;      /* in this round, a peer with a lower id seeks the same parcel */
    bool is_following;
    uint64_t due_ms;
};

/* A peer's response, or a timer tick if `peer` is 0. A peer's own request for the parcel is passed
 * as the state WIRE_PARCEL_SOUGHT. */
struct seek_event {
    uint64_t now_ms;
    uint64_t peer;
    enum wire_parcel_state state;
};

/* Begins the first round for this `node`. Copies `peers`, at most SEEK_PEERS_MAX, which the caller
 * asks. */
void seek_init(struct seek *self, uint64_t node, const uint64_t *peers, size_t count,
               uint64_t now_ms);

/* Handles one event, and returns the caller's next action. */
enum seek_action seek_step(struct seek *self, const struct seek_event *event);

#endif
