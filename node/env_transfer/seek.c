/* Decides whether to install an environment or to wait for a peer's copy (parcel). Peers respond
 * that it is READY, COMING (being installed), SOUGHT (they need it too) or absent. An event without
 * a peer is a timer tick. */
#include "node/env_transfer/seek.h"

#include <assert.h>
#include <string.h>

static void begin_round(struct seek *self, uint64_t now_ms)
{
    self->awaited = (1U << self->peer_count) - 1;
    self->yields = false;
    self->due_ms = now_ms + SEEK_ROUND_MS;
}

void seek_init(struct seek *self, uint64_t node, const uint64_t *peers, size_t count,
               uint64_t now_ms)
{
    assert(count <= SEEK_PEERS_MAX);
    *self = (struct seek){.self = node, .peer_count = count};
    memcpy(self->peers, peers, count * sizeof *peers);
    begin_round(self, now_ms);
}

/* Collects one round of responses. At its end the node installs, unless it yields to a peer with a
 * lower id; then the next tick begins another round. */
static enum seek_action advance_round(struct seek *self, const struct seek_event *event)
{
    for (size_t i = 0; i < self->peer_count; i++)
        if (self->peers[i] == event->peer)
            self->awaited &= ~(1U << i);
    self->yields |= event->state == WIRE_PARCEL_SOUGHT && event->peer < self->self;
    if (self->awaited && event->now_ms < self->due_ms)
        return SEEK_WAIT;
    if (!self->yields)
        return SEEK_INSTALL;
    if (event->peer)
        return SEEK_WAIT;
    begin_round(self, event->now_ms);
    return SEEK_ASK;
}

/* Polls the peer that is installing, until it fails or falls silent. */
static enum seek_action follow_peer(struct seek *self, const struct seek_event *event)
{
    if (event->peer == 0)
        return event->now_ms < self->due_ms ? SEEK_ASK : SEEK_INSTALL;
    if (event->peer != self->peers[0])
        return SEEK_WAIT;
    self->due_ms = event->now_ms + SEEK_SILENT_MS;
    return event->state == WIRE_PARCEL_COMING ? SEEK_WAIT : SEEK_INSTALL;
}

enum seek_action seek_step(struct seek *self, const struct seek_event *event)
{
    if (event->state == WIRE_PARCEL_READY)
        return SEEK_FETCH;
    if (event->state == WIRE_PARCEL_COMING && !self->is_following) {
        self->is_following = true;
        self->peers[0] = event->peer;
        self->peer_count = 1;
    }
    return self->is_following ? follow_peer(self, event) : advance_round(self, event);
}
