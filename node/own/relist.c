/* Changes the list of an evaluation's replicas when one of them leaves the mesh.
 *
 * The list is stored with the leader's ballot (`fence`), and a majority of it decides on the
 * proposed final result (`seal`). Three rules prevent two lists from deciding differently:
 *
 * 1. The upper half of a ballot's epoch numbers the list, so a replica that knows a list refuses
 *    every ballot of the earlier ones.
 * 2. Only the first node of a list makes the next one, so each number has one list. That node must
 *    lead with a majority and know no proposal, so no earlier list has decided or still can.
 * 3. A step adds or removes one node, so majorities of neighbouring lists have a common member.
 *
 * A successor is added before the leaving node is removed. */
#include "node/own/own_inner.h"

#include <string.h>

#define LIST_MAX (OWN_EPOCH_MAX / OWN_REPLACED_EPOCH - 1)

struct list {
    struct id_node reps[DOC_REPS_MAX];
    size_t count; /* 0: the list stays as it is */
};

static bool is_reachable(const struct own *self, const struct id_node *node)
{
    uint64_t id = id_node_short(node);
    return id == self->self || (peers_reachable(self, id) && !own_is_cut(self, id));
}

/* A dead replica keeps its place: it may be alive on the other side of a partition. */
static bool is_departing(const struct own *self, uint64_t id)
{
    const struct peer *peer = peers_find(self, id);
    if (id == self->self)
        return self->is_leaving;
    return peer && (peer->state == OWN_LEFT || (peer->state == OWN_ALIVE && peer->is_draining));
}

static bool is_majority_reachable(const struct own *self, const struct id_node *reps, size_t count)
{
    size_t reachable = 0;
    for (size_t i = 0; i < count; i++)
        reachable += is_reachable(self, &reps[i]);
    return reachable > count / 2;
}

static bool can_change_list(const struct own *self, const struct doc *doc)
{
    if (!doc->req || !doc->fence || own_list_number(doc->fence->ballot) >= LIST_MAX)
        return false;
    if (self->is_leaving && (self->is_handed_over || self->now_ms >= self->leave_ms + RELIST_MAX))
        return false;
    return is_majority_reachable(self, doc->fence->reps, doc->fence->rep_count);
}

/* Returns the list after one step: with a new replica if one is needed and available, or else
 * without a departing one. Removal starts at the end, so the first node, which makes the lists,
 * leaves last. */
static struct list plan_next_list(const struct own *self, const struct doc *doc)
{
    const struct doc_fence *fence = doc->fence;
    struct list list = {.count = fence->rep_count};
    size_t staying = 0;
    int departing = -1, successor = -1;
    memcpy(list.reps, fence->reps, list.count * sizeof *list.reps);
    for (int i = 0; i < (int)list.count; i++) {
        bool stays = !is_departing(self, id_node_short(&list.reps[i]));
        staying += stays;
        departing = stays ? departing : i;
        successor = successor < 0 && stays && is_reachable(self, &list.reps[i]) ? i : successor;
    }
    if ((departing >= 0 || own_is_relisted(fence->ballot)) && staying < self->config.replicas &&
        list.count <= self->config.replicas && list.count < DOC_REPS_MAX &&
        peers_best(self, doc->id, fence, &list.reps[list.count], 1) == 1 &&
        is_reachable(self, &list.reps[list.count])) {
        list.count++;
        return list;
    }
    if (departing < 0 || successor < 0)
        return (struct list){0};
    if (departing == 0) {
        list.reps[0] = list.reps[successor];
        departing = successor;
    }
    list.reps[departing] = list.reps[--list.count];
    return is_majority_reachable(self, list.reps, list.count) ? list : (struct list){0};
}

static bool is_changing(const struct own *self, const struct doc *doc)
{
    return can_change_list(self, doc) && !doc->seal && !doc->cancel &&
           is_reachable(self, &doc->fence->reps[0]) && plan_next_list(self, doc).count > 0;
}

bool relist_is_due(const struct own *self, const struct doc *doc)
{
    return fence_index(doc->fence, self->self) == 0 && is_changing(self, doc);
}

/* After a proposal or a cancellation the list no longer changes, so its replicas finish the
 * evaluation before they leave. */
static bool is_ending(const struct own *self, const struct doc *doc)
{
    return (doc->seal || doc->cancel) && fence_index(doc->fence, self->self) >= 0 &&
           can_change_list(self, doc);
}

bool relist_may_lead(const struct own *self, const struct doc *doc)
{
    return is_ending(self, doc) || relist_is_due(self, doc);
}

bool relist_must_stay(const struct own *self, const struct doc *doc)
{
    return !OWN_BREAKS(self, OWN_LEAVE_WITH_ROLE) && fence_index(doc->fence, self->self) >= 0 &&
           (is_ending(self, doc) || is_changing(self, doc));
}

/* Returns whether a new replica is still fetching the sources. */
static bool awaits_newcomer(struct own *self, struct eval *eval, const struct doc *doc)
{
    size_t last = doc->fence->rep_count - 1;
    if (!eval->round.newcomer_rid)
        return false;
    if (!(eval->round.acked >> last & 1) && is_reachable(self, &doc->fence->reps[last]) &&
        peer_can_keep(peers_find(self, id_node_short(&doc->fence->reps[last])))) {
        round_go_on(self, eval, doc);
        return true;
    }
    eval->round.newcomer_rid = 0;
    eval->round.rid = 0;
    return false;
}

void relist_look(struct own *self, struct eval *eval, const struct doc *doc)
{
    if (awaits_newcomer(self, eval, doc) || eval->is_refused || !relist_is_due(self, doc) ||
        OWN_BREAKS(self, OWN_LEAVE_WITH_ROLE))
        return;
    struct list list = plan_next_list(self, doc);
    uint32_t number = own_list_number(eval->mine) + 1;
    number = number < OWN_RELISTED_FIRST ? OWN_RELISTED_FIRST : number;
    struct doc_fence fence = {
        .ballot = {.epoch = number * OWN_REPLACED_EPOCH, .owner = id_node_short(&list.reps[0])},
        .first = doc->fence->first,
        .reps = list.reps,
        .rep_count = list.count};
    self->stats.relisted++;
    lead_end(self, eval);
    eval->round.rid = 0;
    if (fence.ballot.owner != self->self) {
        lead_hand_to(self, eval, &fence);
        return;
    }
    fence.gen = self->config.gen;
    eval->is_adding = list.count > doc->fence->rep_count;
    claim_mint(self, eval, &fence);
}
