/* Checks rule I20: the evidence of a result (the blob with the details of its tests) is on two
 * nodes when the result is first appended to a document, and so survives the loss of one disk. The
 * simulated runner registers each such blob, and every append is checked against the disks. */
#include "tests/sim/check_inner.h"

#include "node/doc/doc_json.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define ALONE_US (29 * SIM_S) /* 30 s by a clock that may be a little fast */

static struct check_evidence *find_evidence(struct check *check, const struct hash *blob)
{
    for (size_t i = 0; i < check->evidence_count; i++)
        if (memcmp(&check->evidence[i].blob, blob, sizeof *blob) == 0)
            return &check->evidence[i];
    return NULL;
}

void check_evidence_made(struct sim *self, const struct sim_node *node, const struct hash *blob)
{
    struct check *check = self->check;
    if (!find_evidence(check, blob))
        CHECK_ADD(
            check, evidence, evidence_count, evidence_room,
            (struct check_evidence){.blob = *blob, .node = node->id, .made_us = self->now_us});
}

static size_t count_holders(const struct sim *self, const struct hash *blob)
{
    size_t count = 0;
    for (unsigned i = 0; i < self->node_count; i++)
        count += !self->nodes[i].is_gone && disk_has_blob(&self->nodes[i].disk, blob);
    return count;
}

/* A node may store the only copy if it knows no live full peer, or has tried for 30 s. */
static bool may_be_alone(const struct sim *self, const struct sim_node *node,
                         const struct check_evidence *evidence)
{
    const struct swim *swim = mesh_members(node->mesh);
    size_t alive = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        alive += view.member.st <= WIRE_STATE_SUSPECT && !wire_member_is_worker(&view.member);
    }
    return alive == 1 || self->now_us - evidence->made_us >= ALONE_US;
}

static void check_shown(struct sim *self, const struct sim_node *node, uint64_t eval,
                        const struct hash *blob)
{
    struct check_evidence *evidence =
        doc_hash_is_set(blob) ? find_evidence(self->check, blob) : NULL;
    if (!evidence || evidence->is_shown)
        return;
    const struct sim_node *maker = node_by_id(self, evidence->node);
    evidence->is_shown = true;
    if (count_holders(self, blob) >= 2) {
        evidence->is_safe = true;
        SOMETIMES(EVIDENCE_SHARED);
    } else if (may_be_alone(self, node, evidence)) {
        SOMETIMES(EVIDENCE_ALONE);
    } else if (maker && !maker->is_gone) {
        check_violation(self, "I20", "%s shows a result of %" PRIu64 " that one node could prove",
                        node->label, eval);
    }
}

void check_append(struct sim *self, const struct sim_node *node, const struct delta *delta)
{
    for (size_t i = 0; i < delta->res_count; i++)
        check_shown(self, node, delta->id, &delta->res[i].cases);
    for (size_t i = 0; i < delta->plan_count; i++)
        check_shown(self, node, delta->id, &delta->plans[i].setup.log);
}

/* A leader that relays a worker's result holds its first copy, so it counts as the node that made
 * it. */
static void note_relay(struct sim *self, const struct sim_node *leader, const struct hash *blob)
{
    struct check_evidence *evidence = find_evidence(self->check, blob);
    if (evidence && disk_has_blob(&leader->disk, blob))
        evidence->node = leader->id;
}

/* Checks rule I4 for a RESULT that `node` sends: the node must have the evidence. */
void check_told(struct sim *self, const struct sim_node *node, const struct wire_result *result)
{
    owned_delta delta = {0};
    struct err err = ERR_INIT;
    if (delta_decode((const char *)result->delta.data, result->delta.len, &delta, &err))
        return;
    if (result->keep && delta.res_count + delta.plan_count > 0)
        note_relay(self, node, delta.res_count ? &delta.res[0].cases : &delta.plans[0].setup.log);
    if (delta.res_count > 0 && doc_hash_is_set(&delta.res[0].cases) &&
        !disk_has_blob(&node->disk, &delta.res[0].cases))
        check_violation(self, "I4", "%s tells a result of %" PRIu64 " p%u m%d that it cannot prove",
                        node->label, result->ending.work.eval, result->ending.work.p,
                        (int)result->ending.work.m);
}

void check_evidence_end(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    for (size_t i = 0; doc->seal && i < doc->seal->vec_count; i++) {
        const struct check_evidence *evidence =
            find_evidence(self->check, &doc->seal->vec[i].cases);
        if (evidence && evidence->is_safe && self->gone + self->disks_lost < 2 &&
            count_holders(self, &evidence->blob) == 0)
            check_violation(self, "I20", "%s: %" PRIu64 " p%u m%u: nobody has its tests any more",
                            node->label, doc->id, doc->seal->vec[i].p, doc->seal->vec[i].m);
    }
}
