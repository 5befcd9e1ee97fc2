#include "node/sync/sync_inner.h"

#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

struct sync *sync_new(const struct sync_config *config)
{
    struct sync *self = mem_new(sizeof *self);
    self->config = *config;
    self->now_ms = config->now_ms;
    self->push_ms = NEVER;
    rand_init(&self->rand, config->seed);
    self->last_rid = (uint32_t)rand_u64(&self->rand) | OWN_RID_SYNC;
    return self;
}

static void drop_early(struct peer *peer)
{
    free((void *)(uintptr_t)peer->early.buckets);
    peer->early = (struct wire_sync){0};
}

void sync_free(struct sync *self)
{
    if (!self)
        return;
    spread_free(self);
    for (size_t i = 0; i < self->peer_count; i++) {
        drop_early(self->peers[i]);
        free(self->peers[i]);
    }
    free(self->peers);
    free(self->waiting);
    free(self->busy);
    free(self->appends);
    free(self);
}

void sync_out_fini(struct sync_out *self)
{
    hold_free(self->hold);
    free(self->effects);
    *self = (struct sync_out){0};
}

/* ---- effects --------------------------------------------------------------------------------- */

struct sync_effect *sync_emit(struct sync *self, enum sync_effect_kind kind, uint64_t peer)
{
    struct sync_out *out = self->out;
    out->effects = mem_grow(out->effects, &out->capacity, out->count + 1, sizeof *out->effects);
    struct sync_effect *effect = &out->effects[out->count++];
    *effect = (struct sync_effect){.kind = kind, .peer = peer};
    return effect;
}

struct wire_msg *sync_send(struct sync *self, uint64_t peer, enum wire_kind kind)
{
    assert(peer != self->config.self);
    struct sync_effect *effect = sync_emit(self, SYNC_SEND, peer);
    effect->msg.kind = kind;
    return &effect->msg;
}

uint32_t sync_rid(struct sync *self)
{
    self->last_rid = (self->last_rid + 1) | OWN_RID_SYNC;
    return self->last_rid;
}

struct append *sync_append(struct sync *self, struct delta *delta)
{
    struct delta *held = hold_delta(&self->out->hold);
    *held = *delta;
    *delta = (struct delta){0};
    self->appends =
        mem_grow(self->appends, &self->append_room, self->append_count + 1, sizeof *self->appends);
    struct append *append = &self->appends[self->append_count++];
    *append = (struct append){.token = ++self->last_token, .id = held->id};
    append->has_req = held->req != NULL;
    struct sync_effect *effect = sync_emit(self, SYNC_APPEND, 0);
    effect->token = append->token;
    effect->delta = held;
    return append;
}

uint64_t sync_digest(const struct sync *self, uint64_t id)
{
    struct docs_info info;
    const struct docs *docs = self->config.docs;
    return docs->info(docs->arg, id, &info) ? info.digest : 0;
}

/* ---- members --------------------------------------------------------------------------------- */

struct peer *sync_peer(const struct sync *self, uint64_t id)
{
    return byid_find(self->peers, self->peer_count, id);
}

static struct peer *add_peer(struct sync *self, uint64_t id)
{
    struct peer *peer = mem_new(sizeof *peer);
    peer->id = id;
    self->peers = byid_add(self->peers, &self->peer_count, &self->peer_room, peer);
    return peer;
}

static void peer_down(struct sync *self, uint64_t id)
{
    pulls_peer_down(self, id);
    if (self->round.number && self->round.peer == id)
        rounds_abort(self);
}

/* Only a finished round shows that streams work again, so one is started. */
static void doubt_peer(struct sync *self, struct peer *peer)
{
    if (!peer->lost_ms)
        peer->lost_ms = self->now_ms + LOST_AFTER;
    peer->is_wanted = peer->is_alive;
}

bool sync_has_lost(const struct sync *self, uint64_t id, uint64_t now_ms)
{
    const struct peer *peer = sync_peer(self, id);
    return peer && (peer->is_silent || (peer->lost_ms && now_ms >= peer->lost_ms));
}

static void on_doubt(struct sync *self, uint64_t id)
{
    struct peer *peer = sync_peer(self, id);
    if (!peer) /* a worker sends no news */
        return;
    rounds_doubt_news(self);
    doubt_peer(self, peer);
    flush_give_up(peer);
}

static void on_member(struct sync *self, const struct sync_event *event)
{
    uint64_t id = event->peer;
    bool is_alive = event->is_ok;
    struct peer *peer = sync_peer(self, id);
    if (id == self->config.self)
        return;
    if (!peer)
        peer = add_peer(self, id);
    if (peer->early.buckets && is_alive)
        rounds_sync(self, id, &peer->early);
    drop_early(peer);
    bool came = is_alive && !peer->is_alive;
    peer->is_alive = is_alive;
    peer->is_asked = peer->is_silent = false; /* a new process has no news of the old one */
    if (!came) /* it has ended or restarted, perhaps with unsent news */
        rounds_doubt_news(self);
    if (came) {
        peer->is_synced = false;
        peer->is_wanted = peer->is_urgent = true;
        self->is_whole = false;
    } else if (!is_alive) {
        peer->is_synced = peer->is_wanted = false;
        peer->lost_ms = 1;
        peer_down(self, id);
        rounds_check_whole(self);
    }
}

/* ---- events ---------------------------------------------------------------------------------- */

static void on_appended(struct sync *self, const struct sync_event *event)
{
    if (self->append_first == self->append_count ||
        self->appends[self->append_first].token != event->token)
        return;
    struct append append = self->appends[self->append_first++];
    if (self->append_first == self->append_count) {
        self->append_first = self->append_count = 0;
    } else if (self->append_first > 64 && self->append_first * 2 > self->append_count) {
        self->append_count -= self->append_first;
        memmove(self->appends, &self->appends[self->append_first],
                self->append_count * sizeof append);
        self->append_first = 0;
    }
    if (append.rid)
        pulls_appended(self, &append, event->is_ok, event->changed);
    if (event->is_ok && event->changed)
        spread_copied(self, event->delta);
}

/* A new node may hear of us before we hear of it, and only a member can be sent an answer. */
static void on_sync(struct sync *self, uint64_t id, const struct wire_sync *sync)
{
    if (sync_peer(self, id) || sync->bucket_count != WIRE_BUCKETS) {
        rounds_sync(self, id, sync);
        return;
    }
    struct peer *peer = add_peer(self, id);
    peer->early = *sync;
    peer->early.buckets = mem_dup(sync->buckets, WIRE_BUCKETS * sizeof *sync->buckets);
}

static void on_message(struct sync *self, uint64_t peer, const struct wire_msg *msg)
{
    if (peer == self->config.self)
        self->stats.ignored++;
    else if (msg->kind == WIRE_SYNC)
        on_sync(self, peer, &msg->sync);
    else if (msg->kind == WIRE_DIFF)
        rounds_diff(self, peer, &msg->diff);
    else if (msg->kind == WIRE_DOC)
        pulls_doc(self, peer, &msg->doc);
    else if (msg->kind == WIRE_DELTA)
        push_delta(self, peer, &msg->delta);
    else if (msg->kind == WIRE_FLUSH)
        flush_on_request(self, peer, &msg->flush);
    else if (msg->kind == WIRE_FLUSHED)
        flush_on_response(self, peer, &msg->flushed);
    else
        self->stats.ignored++;
}

static void on_differs(struct sync *self, uint64_t id)
{
    struct peer *peer = sync_peer(self, id);
    if (peer && peer->is_alive && !rounds_is_explained(self))
        peer->is_wanted = true;
}

static void on_hurry(struct sync *self, uint64_t id)
{
    struct peer *peer = sync_peer(self, id);
    if (peer && peer->is_alive && self->round.peer != id)
        peer->is_wanted = peer->is_urgent = true;
}

static void on_event(struct sync *self, const struct sync_event *event)
{
    switch (event->kind) {
    case SYNC_TICK:
        break;
    case SYNC_MEMBER:
        on_member(self, event);
        break;
    case SYNC_DIFFERS:
        on_differs(self, event->peer);
        break;
    case SYNC_HURRY:
        on_hurry(self, event->peer);
        break;
    case SYNC_MESSAGE:
        on_message(self, event->peer, event->msg);
        break;
    case SYNC_LINK_DOWN:
        peer_down(self, event->peer);
        flush_ask_again(self, event->peer);
        break;
    case SYNC_DOUBT:
        on_doubt(self, event->peer);
        break;
    case SYNC_APPENDED:
        on_appended(self, event);
        break;
    case SYNC_LEARNED:
        spread_learned(self, event->delta);
        break;
    case SYNC_REFRESH:
        self->flush.waiting = event->token;
        break;
    case SYNC_LEAVE:
        spread_flush(self);
        break;
    }
}

void sync_step(struct sync *self, const struct sync_event *event, struct sync_out *out)
{
    out->count = 0;
    hold_clear(out->hold);
    self->out = out;
    self->now_ms = event->now_ms;
    on_event(self, event);
    if (self->round.number && self->now_ms >= self->round.until_ms) {
        doubt_peer(self, sync_peer(self, self->round.peer));
        rounds_abort(self);
    }
    pulls_tick(self);
    pulls_go_on(self);
    flush_tick(self);
    rounds_begin_next(self);
    spread_tick(self);
    self->out = NULL;
}

static bool is_round_due(const struct sync *self)
{
    for (size_t i = 0; !self->round.number && i < self->peer_count; i++)
        if (self->peers[i]->is_alive && self->peers[i]->is_wanted)
            return true;
    return false;
}

uint64_t sync_deadline(const struct sync *self)
{
    uint64_t due = u64_min(self->push_ms, flush_deadline(self));
    if (self->round.number && self->round.until_ms < due)
        due = self->round.until_ms;
    if (is_round_due(self) && self->next_round_ms < due)
        due = self->next_round_ms;
    for (size_t i = 0; i < self->read_count; i++)
        if (self->reads[i].until_ms < due)
            due = self->reads[i].until_ms;
    return due;
}

struct sync_stats sync_stats(const struct sync *self)
{
    struct sync_stats stats = self->stats;
    stats.waiting = self->waiting_count - self->waiting_first;
    return stats;
}
