/* Simulates workers (--workers), the nodes that only run tests, and checks rules W1 to W3. Workers
 * follow the full nodes in `sim->nodes`, and return from each crash with a new identity. */
#include "tests/sim/sim.h"

#include "node/doc/doc_part.h"
#include "proto/base/mem.h"

#include <inttypes.h>

bool workers_is_one(const struct sim *self, const struct sim_node *node)
{
    return node->index >= self->node_count;
}

void workers_announce(const struct sim *self, struct sim_node *node, struct wire_member *member)
{
    bool has_no_tests = self->options.workers > 0 && sim_hash3(self->options.seed, 40, 0, 0) % 2;
    if (workers_is_one(self, node)) {
        member->flags = WIRE_FLAG_WORKER;
    } else if (has_no_tests) {
        node->slots = member->caps.slots = 0;
    }
}

/* W1: replicas and leaders are full nodes. */
static void check_fence(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    for (size_t i = 0; doc->fence && i <= doc->fence->rep_count; i++) {
        const struct sim_node *named =
            node_by_id(self, i < doc->fence->rep_count ? id_node_short(&doc->fence->reps[i])
                                                       : doc->fence->ballot.owner);
        if (named && workers_is_one(self, named))
            check_violation(self, "W1", "%s: the ballot of %" PRIu64 " names the worker %s",
                            node->label, doc->id, named->label);
    }
}

/* W2: a worker has no results but its own. */
static void check_excerpt(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    if (doc_is_purged(doc)) {
        SOMETIMES(WORKER_FORGOT);
        return;
    }
    owned_mem const struct doc_rec **results = doc_sorted_results(doc);
    bool is_foreign = doc->seal != NULL;
    for (size_t i = 0; i < doc->res_count; i++)
        is_foreign = is_foreign || results[i]->node != node->id;
    if (is_foreign)
        check_violation(self, "W2", "the worker %s has results of other nodes of %" PRIu64,
                        node->label, doc->id);
}

void workers_check_joined(struct sim *self, struct sim_node *node, const struct doc *doc,
                          unsigned changed)
{
    check_fence(self, node, doc);
    if (workers_is_one(self, node))
        check_excerpt(self, node, doc);
    else
        check_joined(self, node, doc, changed);
}

/* W3: no worker keeps an evaluation that is final on all full nodes. */
bool workers_have_forgotten(const struct sim *self, struct buf *why)
{
    for (unsigned w = self->node_count; w < self->all_count; w++) {
        const struct sim_disk *disk = &self->nodes[w].disk;
        for (size_t d = 0; d < disk->doc_count; d++) {
            bool is_final = !doc_is_purged(disk->docs[d]);
            for (unsigned n = 0; n < self->node_count; n++) {
                const struct doc *doc = disk_find(&self->nodes[n].disk, disk->docs[d]->id);
                is_final = is_final && (!self->nodes[n].is_up || (doc && doc_is_final(doc)));
            }
            if (is_final) {
                buf_printf(why, "the worker %s still has %" PRIu64, self->nodes[w].label,
                           disk->docs[d]->id);
                return false;
            }
        }
    }
    return true;
}
