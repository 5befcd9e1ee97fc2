/* Collects the unsent news of all peers, so that a response shows what other nodes have shown.
 *
 * Links keep their order, so a peer's FLUSHED arrives after its news. A flush ends when all peers
 * have sent it, and their news is durable here. It serves the requests that came before it began. A
 * peer that does not respond in time is silent: it is not asked again until it has responded, or a
 * round with it has finished. */
#include "node/sync/sync_inner.h"

static void ask_peer(struct sync *self, struct peer *peer)
{
    peer->is_asked = true;
    sync_send(self, peer->id, WIRE_FLUSH)->flush.rid = self->flush.rid;
}

static bool can_ask(const struct peer *peer) { return peer->is_alive && !peer->is_silent; }

static bool is_awaited(const struct peer *peer) { return peer->is_alive && peer->is_asked; }

static bool has_peer(const struct sync *self, bool (*matches)(const struct peer *peer))
{
    for (size_t i = 0; i < self->peer_count; i++)
        if (matches(self->peers[i]))
            return true;
    return false;
}

void flush_on_request(struct sync *self, uint64_t peer, const struct wire_flush *request)
{
    if (!OWN_BREAKS(self, OWN_HOLD_NEWS))
        spread_flush(self);
    sync_send(self, peer, WIRE_FLUSHED)->flushed = *request;
}

void flush_on_response(struct sync *self, uint64_t id, const struct wire_flush *response)
{
    struct peer *peer = sync_peer(self, id);
    if (!peer)
        return;
    peer->is_silent = false;
    peer->is_asked &= response->rid != self->flush.rid;
    self->flush.last_append = self->last_token;
}

void flush_ask_again(struct sync *self, uint64_t id)
{
    struct peer *peer = sync_peer(self, id);
    if (peer && is_awaited(peer))
        ask_peer(self, peer);
}

void flush_give_up(struct peer *peer)
{
    if (is_awaited(peer))
        peer->is_silent = peer->is_wanted = true;
    peer->is_asked = false;
}

static bool is_complete(const struct sync *self)
{
    bool is_stored = self->append_first == self->append_count ||
                     self->appends[self->append_first].token > self->flush.last_append;
    return is_stored && self->news_pulls == 0 && !has_peer(self, is_awaited);
}

static void end_flush(struct sync *self)
{
    for (size_t i = 0; i < self->peer_count; i++)
        flush_give_up(self->peers[i]);
    sync_emit(self, SYNC_REFRESHED, 0)->token = self->flush.serving;
    self->flush.serving = 0;
}

static void begin_flush(struct sync *self)
{
    self->flush = (struct flush){.serving = self->flush.waiting,
                                 .rid = sync_rid(self),
                                 .next_ms = self->now_ms + SYNC_FLUSH_EVERY_MS,
                                 .until_ms = self->now_ms + SYNC_FLUSH_WAIT_MS};
    for (size_t i = 0; i < self->peer_count; i++)
        if (can_ask(self->peers[i]))
            ask_peer(self, self->peers[i]);
    if (has_peer(self, is_awaited))
        self->stats.flushes++;
    else
        end_flush(self);
}

void flush_tick(struct sync *self)
{
    const struct flush *flush = &self->flush;
    if (flush->serving && (is_complete(self) || self->now_ms >= flush->until_ms))
        end_flush(self);
    if (!flush->serving && flush->waiting &&
        (self->now_ms >= flush->next_ms || !has_peer(self, can_ask)))
        begin_flush(self);
}

uint64_t flush_deadline(const struct sync *self)
{
    if (self->flush.serving)
        return self->flush.until_ms;
    return self->flush.waiting ? self->flush.next_ms : NEVER;
}
