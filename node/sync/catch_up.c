/* Decides when a starting node has caught up. Events only record which peers are live, and with
 * which of them a round (a full comparison and copy of the stores) has finished. Each tick then
 * counts the peers and decides. Until the node has caught up, it asks for retries with exponential
 * backoff. */
#include "node/sync/catch_up.h"

#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>

#define RETRY_FIRST_MS 25
/* The longest pauses between retries in the states WAITING and STALE. */
#define RETRY_WAITING_MS 1000
#define RETRY_STALE_MS   10000

struct peer {
    uint64_t id; /* Must be first: the key for byid_find(). */
    bool is_live;
    bool has_round;
    enum wire_store store; /* How the peer described its store in the last round. */
};

struct catch_up {
    struct catch_up_config config;
    enum catch_up_state state;
    enum catch_up_joins joins;
    bool has_source;     /* a finished round has shown the data of the mesh, or none is needed */
    struct peer **peers; /* Sorted by id. */
    size_t peer_count, peer_capacity;
    uint64_t started_ms;
    uint64_t progress_ms;
    uint64_t retry_ms;
    uint64_t pause_ms; /* The current backoff, which ends at `retry_ms`. */
};

static void retry_soon(struct catch_up *self, uint64_t now_ms)
{
    self->pause_ms = RETRY_FIRST_MS;
    self->retry_ms = now_ms + RETRY_FIRST_MS;
}

struct catch_up *catch_up_new(const struct catch_up_config *config, uint64_t now_ms)
{
    assert(!(config->is_empty && config->allow_single));
    struct catch_up *self = mem_new(sizeof *self);
    self->config = *config;
    self->joins = CATCH_UP_JOINS_SILENT;
    self->has_source = config->allow_single;
    self->started_ms = self->progress_ms = now_ms;
    retry_soon(self, now_ms);
    return self;
}

void catch_up_free(struct catch_up *self)
{
    if (!self)
        return;
    for (size_t i = 0; i < self->peer_count; i++)
        free(self->peers[i]);
    free(self->peers);
    free(self);
}

/* ---- the decision ---------------------------------------------------------------------------- */

struct census {
    size_t unfinished; /* live peers without a finished round */
    size_t lost;       /* peers that died or left before their round finished */
    size_t finished;   /* live peers with a finished round */
    size_t searching;  /* finished peers that are not ready to found a new mesh */
};

static struct census count_peers(const struct catch_up *self)
{
    struct census census = {0};
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct peer *peer = self->peers[i];
        if (!peer->has_round) {
            census.unfinished += peer->is_live;
            census.lost += !peer->is_live;
        } else if (peer->is_live) {
            census.finished++;
            census.searching += peer->store != WIRE_STORE_FOUNDING;
        }
    }
    return census;
}

static bool is_empty(const struct catch_up *self)
{
    return self->config.is_empty && !self->has_source;
}

static bool has_asked_all(const struct catch_up *self, const struct census *peers)
{
    return self->joins != CATCH_UP_JOINS_SILENT && peers->unfinished == 0 && peers->lost == 0;
}

static bool is_done(const struct catch_up *self, const struct census *peers, uint64_t now_ms)
{
    if (peers->unfinished > 0)
        return false;
    if (self->joins == CATCH_UP_JOINS_SELF && !self->config.remembers_peers)
        return true;
    if (self->has_source)
        return self->joins == CATCH_UP_JOINS_ANSWERED ||
               now_ms - self->started_ms >= CATCH_UP_GRACE_MS;
    return has_asked_all(self, peers) && peers->finished > 0 && peers->searching == 0;
}

static bool has_waited_enough(const struct catch_up *self, const struct census *peers,
                              uint64_t now_ms)
{
    uint64_t quiet_ms = now_ms - self->progress_ms;
    if (!is_empty(self))
        return quiet_ms >= CATCH_UP_ALONE_MS;
    return peers->finished > 0 && peers->unfinished == 0 && quiet_ms >= CATCH_UP_EMPTY_MS;
}

/* ---- events ---------------------------------------------------------------------------------- */

static enum catch_up_effect handle_tick(struct catch_up *self, uint64_t now_ms)
{
    const struct census peers = count_peers(self);
    enum catch_up_state before = self->state;
    if (is_done(self, &peers, now_ms))
        self->state = CATCH_UP_DONE;
    else if (has_waited_enough(self, &peers, now_ms))
        self->state = CATCH_UP_STALE;
    if (self->state != before)
        return CATCH_UP_CHANGED;
    if (now_ms < self->retry_ms)
        return CATCH_UP_NOTHING;
    uint64_t longest_ms = self->state == CATCH_UP_WAITING ? RETRY_WAITING_MS : RETRY_STALE_MS;
    self->pause_ms = u64_min(2 * self->pause_ms, longest_ms);
    self->retry_ms = now_ms + self->pause_ms;
    return CATCH_UP_RETRY;
}

/* Finds or adds the event's peer. Only a new peer counts as progress; a flapping one could
 * otherwise keep this node waiting. */
static struct peer *get_peer(struct catch_up *self, const struct catch_up_event *event)
{
    struct peer *peer = byid_find(self->peers, self->peer_count, event->peer);
    if (peer)
        return peer;
    peer = mem_new(sizeof *peer);
    peer->id = event->peer;
    self->peers = byid_add(self->peers, &self->peer_count, &self->peer_capacity, peer);
    self->progress_ms = event->now_ms;
    retry_soon(self, event->now_ms);
    return peer;
}

static void forget_peer(struct catch_up *self, uint64_t id)
{
    owned_mem struct peer *peer = byid_find(self->peers, self->peer_count, id);
    if (peer)
        byid_remove(self->peers, &self->peer_count, id);
}

static void finish_round(struct catch_up *self, struct peer *peer, enum wire_store store)
{
    peer->has_round = true;
    peer->store = store;
    if (store == WIRE_STORE_FILLED || !self->config.is_empty)
        self->has_source = true;
}

enum catch_up_effect catch_up_step(struct catch_up *self, const struct catch_up_event *event)
{
    assert(event->now_ms >= self->progress_ms);
    if (self->state == CATCH_UP_DONE)
        return CATCH_UP_NOTHING;
    switch (event->kind) {
    case CATCH_UP_TICK:
        self->joins = event->joins;
        self->has_source |= event->is_last;
        return handle_tick(self, event->now_ms);
    case CATCH_UP_PEER:
        get_peer(self, event)->is_live = event->is_live;
        break;
    case CATCH_UP_RETIRED:
        forget_peer(self, event->peer);
        break;
    case CATCH_UP_COPIED:
        if (!get_peer(self, event)->has_round)
            self->progress_ms = event->now_ms;
        break;
    case CATCH_UP_ROUND:
        finish_round(self, get_peer(self, event), event->store);
        break;
    }
    return CATCH_UP_NOTHING;
}

/* ---- queries --------------------------------------------------------------------------------- */

uint64_t catch_up_deadline(const struct catch_up *self)
{
    return self->state == CATCH_UP_DONE ? UINT64_MAX : self->retry_ms;
}

enum catch_up_state catch_up_state(const struct catch_up *self) { return self->state; }

bool catch_up_needs(const struct catch_up *self, uint64_t peer)
{
    const struct peer *known = byid_find(self->peers, self->peer_count, peer);
    return known && known->is_live && (!known->has_round || is_empty(self));
}

enum wire_store catch_up_store(const struct catch_up *self)
{
    if (self->state == CATCH_UP_DONE || !is_empty(self))
        return WIRE_STORE_FILLED;
    const struct census peers = count_peers(self);
    return has_asked_all(self, &peers) ? WIRE_STORE_FOUNDING : WIRE_STORE_SEARCHING;
}
