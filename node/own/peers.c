#include "node/own/own_inner.h"

#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

struct peer *peers_find(const struct own *self, uint64_t id)
{
    return byid_find(self->peers, self->peer_count, id);
}

/* Whoever was waited for and is there gets what he has not answered at once. */
static void send_again_soon(struct own *self)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        struct round *round = &self->evals[i]->round;
        if (round->rid) {
            round->next_ms = self->now_ms;
            round->wait_ms = RESEND_FIRST;
        }
    }
}

void peers_take(struct own *self, const struct own_member *member)
{
    uint64_t id = id_node_short(&member->node);
    if (id == self->self)
        return;
    struct peer *peer = peers_find(self, id);
    if (!peer) {
        peer = mem_new(sizeof *peer);
        *peer = (struct peer){.id = id, .node = member->node, .state = OWN_LEFT};
        self->peers = byid_add(self->peers, &self->peer_count, &self->peer_room, peer);
    }
    bool came = member->state == OWN_ALIVE && peer->state != OWN_ALIVE;
    bool is_same = peer->gen == member->gen;
    bool stays = is_same && !came && member->state == OWN_ALIVE;
    uint64_t apart_ms = u64_min(peer->apart_ms, self->now_ms);
    *peer = (struct peer){.id = id,
                          .node = member->node,
                          .gen = member->gen,
                          .state = member->state,
                          .is_refused = member->state == OWN_DEAD && member->is_refused,
                          .is_draining = member->is_draining,
                          .apart_ms = member->is_apart ? NEVER : apart_ms,
                          .is_synced = peer->is_synced && is_same,
                          .moved_ms = peer->moved_ms};
    if (!stays)
        peers_heard(self, id);
    if (came)
        send_again_soon(self);
}

void peers_free(struct own *self)
{
    for (size_t i = 0; i < self->peer_count; i++)
        free(self->peers[i]);
    free(self->peers);
    for (size_t i = 0; i < self->doubt_count; i++)
        free(self->doubts[i]);
    free(self->doubts);
}

bool peers_reachable(const struct own *self, uint64_t id)
{
    const struct peer *peer = peers_find(self, id);
    return peer && peer->state == OWN_ALIVE;
}

static struct doubt *find_doubt(const struct own *self, uint64_t id)
{
    return byid_find(self->doubts, self->doubt_count, id);
}

void peers_probe(struct own *self, uint64_t id)
{
    if (id == self->self || find_doubt(self, id))
        return;
    struct doubt *doubt = mem_new(sizeof *doubt);
    *doubt = (struct doubt){.peer = id, .cut_ms = self->now_ms + CUT_AFTER, .ask_ms = self->now_ms};
    self->doubts = byid_add(self->doubts, &self->doubt_count, &self->doubt_room, doubt);
    own_arm(self, self->now_ms);
}

void peers_doubt(struct own *self, uint64_t id)
{
    if (peers_reachable(self, id))
        peers_probe(self, id);
}

void peers_heard(struct own *self, uint64_t id)
{
    struct doubt *doubt = find_doubt(self, id);
    if (doubt)
        byid_remove(self->doubts, &self->doubt_count, id);
    free(doubt);
}

/* A node responds to every READ, also of an evaluation that does not exist. */
void peers_tick(struct own *self)
{
    for (size_t i = 0; i < self->doubt_count; i++) {
        struct doubt *doubt = self->doubts[i];
        if (self->now_ms >= doubt->ask_ms) {
            doubt->ask_ms = self->now_ms + CUT_AFTER;
            own_send(self, doubt->peer, WIRE_READ)->read =
                (struct wire_read){.rid = own_rid(self), .eid = ID_EVAL_MAX};
        }
        own_arm(self, doubt->ask_ms);
    }
}

bool own_is_cut(const struct own *self, uint64_t peer)
{
    const struct doubt *doubt = find_doubt(self, peer);
    return doubt && self->now_ms >= doubt->cut_ms;
}

bool own_reaches_majority(const struct own *self, uint64_t id)
{
    const struct doc *doc = own_doc(self, id);
    size_t reached = 0;
    if (!doc || !doc->fence)
        return false;
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        reached += rep == self->self || (peers_reachable(self, rep) && !own_is_cut(self, rep));
    }
    return reached > doc->fence->rep_count / 2;
}

bool peers_any_alive(const struct own *self)
{
    for (size_t i = 0; i < self->peer_count; i++)
        if (self->peers[i]->state == OWN_ALIVE)
            return true;
    return false;
}

bool peers_any_synced(const struct own *self)
{
    for (size_t i = 0; i < self->peer_count; i++)
        if (self->peers[i]->is_synced)
            return true;
    return false;
}

int fence_index(const struct doc_fence *fence, uint64_t node)
{
    for (size_t i = 0; fence && i < fence->rep_count; i++)
        if (id_node_short(&fence->reps[i]) == node)
            return (int)i;
    return -1;
}

static bool has_been_chosen(const struct id_node *chosen, size_t count, const struct peer *peer)
{
    for (size_t i = 0; i < count; i++)
        if (memcmp(&chosen[i], &peer->node, sizeof peer->node) == 0)
            return true;
    return false;
}

bool peer_can_keep(const struct peer *self)
{
    return self && self->state == OWN_ALIVE && !self->is_draining;
}

static bool is_better(const struct own *self, uint64_t id, const struct peer *peer,
                      const struct peer *than)
{
    if (own_is_cut(self, peer->id) != own_is_cut(self, than->id))
        return own_is_cut(self, than->id);
    return hash_weight(id, peer->id) > hash_weight(id, than->id);
}

size_t peers_best(const struct own *self, uint64_t id, const struct doc_fence *but,
                  struct id_node *out, size_t max)
{
    size_t count = 0;
    while (count < max) {
        const struct peer *best = NULL;
        for (size_t i = 0; i < self->peer_count; i++) {
            const struct peer *peer = self->peers[i];
            if (peer_can_keep(peer) && fence_index(but, peer->id) < 0 &&
                !has_been_chosen(out, count, peer) &&
                (!best || is_better(self, docs_placement(id), peer, best)))
                best = peer;
        }
        if (!best)
            break;
        out[count++] = best->node;
    }
    return count;
}
