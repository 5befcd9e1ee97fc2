/* Checks rule L8: a node that has caught up has every document and final result that its live peers
 * had at its start, and no node keeps waiting after the faults have ended.
 *
 * When a node starts, each document of each peer is recorded as a debt. The debts are checked when
 * the node declares that it has caught up. */
#include "tests/sim/check_inner.h"

#include "proto/base/mem.h"

#include <inttypes.h>

void check_catch_up_begins(struct sim *self, const struct sim_node *node)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *peer = &self->nodes[i];
        if (peer == node || workers_is_one(self, peer))
            continue;
        for (size_t d = 0; d < peer->disk.doc_count; d++)
            CHECK_ADD(self->check, debts, debt_count, debt_room,
                      (struct check_debt){.node = node->index,
                                          .life = node->life,
                                          .peer = i,
                                          .peer_id = peer->id,
                                          .eval = peer->disk.docs[d]->id,
                                          .is_final = doc_is_final(peer->disk.docs[d])});
    }
}

/* A result that a disk has lost is exempt here; damage.c checks its repair. */
static bool was_damaged(const struct sim *self, const struct check_debt *debt)
{
    for (size_t i = 0; i < self->check->loss_count; i++) {
        const struct check_loss *loss = &self->check->losses[i];
        if (loss->eval == debt->eval && !doc_hash_is_set(&loss->blob) &&
            (loss->node == debt->node || loss->node == debt->peer))
            return true;
    }
    return false;
}

static bool is_due(const struct sim *self, const struct sim_node *node,
                   const struct check_debt *debt)
{
    struct swim_view view;
    if (debt->node != node->index || debt->life != node->life || was_damaged(self, debt))
        return false;
    return disk_find(&self->nodes[debt->peer].disk, debt->eval) &&
           swim_member(mesh_members(node->mesh), debt->peer_id, &view) &&
           view.member.st <= WIRE_STATE_SUSPECT;
}

void check_caught_up(struct sim *self, const struct sim_node *node)
{
    for (size_t i = 0; i < self->check->debt_count; i++) {
        const struct check_debt *debt = &self->check->debts[i];
        if (!is_due(self, node, debt))
            continue;
        const struct doc *doc = disk_find(&node->disk, debt->eval);
        if (!doc || (debt->is_final && !doc_is_final(doc) && !(doc->conflicts & DOC_TWO_REQUESTS)))
            check_violation(self, "L8", "%s has caught up without %s%" PRIu64 ", which %s had",
                            node->label, doc ? "the result of " : "", debt->eval,
                            self->nodes[debt->peer].label);
    }
}

/* An empty node has to wait if all other full nodes are lost. */
static bool is_stranded(const struct sim *self, const struct sim_node *node)
{
    for (unsigned i = 0; i < self->node_count; i++)
        if (i != node->index && !self->nodes[i].is_gone && !workers_is_one(self, &self->nodes[i]))
            return false;
    return node->is_joining;
}

bool check_all_serve(const struct sim *self, struct buf *why)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        if (node->is_up && mesh_catch_up(node->mesh) == CATCH_UP_WAITING &&
            !is_stranded(self, node)) {
            buf_printf(why, "%s still waits to catch up", node->label);
            return false;
        }
    }
    return true;
}
