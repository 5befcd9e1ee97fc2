/* What must come true by itself once nothing goes wrong any more, and what must hold at the end. */
#include "tests/sim/check_inner.h"
#include "tests/sim/damage.h"

#include <inttypes.h>
#include <stdlib.h>

#define MEMBERS_US (45 * SIM_S) /* L3: all see all; a boot and a round of healing included */
/* L4: work waits, and nobody does any. What may have killed a node is left alone for 10 s, and for 10
 * more while only nodes are ready that it has been on. */
#define IDLE_US (25 * SIM_S)

static const struct sim_node *first_up(const struct sim *self)
{
    for (unsigned i = 0; i < self->node_count; i++)
        if (self->nodes[i].is_up)
            return &self->nodes[i];
    return NULL;
}

/* ---- members --------------------------------------------------------------------------------- */

static bool sees(const struct sim_node *node, const struct sim_node *other)
{
    struct swim_view view;
    return swim_member(mesh_members(node->mesh), other->id, &view) &&
           view.member.st == WIRE_STATE_ALIVE && view.member.gen == other->gen;
}

/* Returns a member that it takes for living and that does not, or 0. */
static uint64_t takes_for_living(struct sim *self, const struct sim_node *node)
{
    size_t count;
    const uint64_t *alive = swim_alive(mesh_members(node->mesh), &count);
    for (size_t i = 0; i < count; i++) {
        const struct sim_node *other = node_by_id(self, alive[i]);
        if (!other || !other->is_up)
            return alive[i];
    }
    return 0;
}

static bool members_agree(struct sim *self, struct buf *why)
{
    const struct sim_node *first = first_up(self);
    for (unsigned i = 0; i < self->all_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        if (node->is_gone)
            continue;
        if (!node->is_up) {
            buf_printf(why, "%s is not up", node->label);
            return false;
        }
        for (unsigned j = 0; j < self->all_count; j++) {
            if (self->nodes[j].is_up && !sees(node, &self->nodes[j])) {
                buf_printf(why, "%s does not see that %s lives", node->label, self->nodes[j].label);
                return false;
            }
        }
        uint64_t dead = takes_for_living(self, node);
        if (dead) {
            struct swim_view view = {0};
            (void)swim_member(mesh_members(node->mesh), dead, &view);
            buf_printf(why, "%s takes %016" PRIx64 " for %s, who is no more", node->label, dead,
                       wire_state_name(view.member.st));
            return false;
        }
        if (swim_mhash(mesh_members(node->mesh)) != swim_mhash(mesh_members(first->mesh))) {
            buf_printf(why, "%s and %s have other tables of members", first->label, node->label);
            return false;
        }
    }
    return true;
}

/* ---- evaluations ----------------------------------------------------------------------------- */

/* Only replicas keep a secret, and a node that has left in order is no longer one. */
static bool have_heirs_lost_secret(struct sim *self, const struct sim_eval *eval)
{
    const struct doc_fence *fence = check_newest_fence(self, eval->id);
    if (!fence || !own_is_relisted(fence->ballot) || !doc_hash_is_set(&eval->req.secret))
        return false;
    for (size_t i = 0; i < fence->rep_count; i++) {
        const struct sim_node *node = node_by_id(self, id_node_short(&fence->reps[i]));
        if (node && !node->is_gone)
            return false;
    }
    return true;
}

/* An evaluation may vanish only with all the nodes that had it when it was acknowledged. */
static bool is_excused(struct sim *self, const struct sim_eval *eval)
{
    size_t left = 0;
    for (size_t i = 0; i < eval->holder_count; i++) {
        const struct sim_node *node = node_by_id(self, eval->holders[i]);
        left += node && !node->is_gone;
    }
    return left == 0 || left + eval->replicas <= eval->holder_count;
}

/* Of what was never acknowledged the bundles may be gone. */
static bool is_lost(const struct sim *self, const struct sim_eval *eval)
{
    const struct hash *secret = &eval->req.secret;
    for (unsigned i = 0; i < self->node_count; i++) {
        if (self->nodes[i].is_up &&
            (!doc_hash_is_set(secret) || disk_has_blob(&self->nodes[i].disk, secret)) &&
            load_has_bundles(&self->nodes[i], eval))
            return false;
    }
    return true;
}

bool check_is_torn(const struct sim *self, uint64_t eval)
{
    bool has_warning = false;
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct doc *doc = disk_find(&self->nodes[i].disk, eval);
        if (!self->nodes[i].is_up || !doc || !doc->req)
            continue;
        if (!(doc->conflicts & DOC_TWO_REQUESTS))
            return false;
        has_warning = true;
    }
    return has_warning;
}

/* I23: what was deleted is nowhere, unless the only node that knew of it is lost. */
static bool deleted_are_gone(struct sim *self, struct buf *why)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct sim_eval *eval = &self->evals[i];
        const struct sim_node *said = node_by_id(self, eval->purged_at);
        for (unsigned n = 0; eval->purge_acked && n < self->node_count; n++) {
            const struct sim_node *node = &self->nodes[n];
            const struct doc *doc = disk_find(&node->disk, eval->id);
            if (!node->is_up || !said || said->is_gone || !doc || doc_is_purged(doc))
                continue;
            buf_printf(why, "%s still has %" PRIu64 ", which was deleted", node->label, eval->id);
            return false;
        }
    }
    return true;
}

static bool evals_are_done(struct sim *self, const char **id, struct buf *why)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        struct sim_eval *eval = &self->evals[i];
        if (eval->is_probe && !eval->is_acked) {
            buf_printf(why, "%" PRIu64 " was submitted and is not acknowledged", eval->id);
            *id = "L2";
            return false;
        }
        for (unsigned n = 0; n < self->node_count; n++) {
            const struct sim_node *node = &self->nodes[n];
            if (!node->is_up)
                continue;
            const struct doc *doc = disk_find(&node->disk, eval->id);
            if ((!doc && !eval->is_acked) || (eval->is_acked && is_excused(self, eval)))
                continue;
            if (doc && !eval->is_acked && (!doc->req || is_lost(self, eval)))
                continue;
            if (!doc || (!doc_is_final(doc) && !have_heirs_lost_secret(self, eval))) {
                const struct doc_fence *fence = check_newest_fence(self, eval->id);
                buf_printf(why, "%" PRIu64 " (%s) is not final on %s: %s, fence epoch %u of n%d",
                           eval->id, eval->is_acked ? "acknowledged" : "not acknowledged",
                           node->label,
                           !doc                   ? "unknown"
                           : doc->seal            ? "sealed"
                           : !doc->req            ? "no request"
                           : doc_is_complete(doc) ? "complete"
                                                  : "incomplete",
                           fence ? fence->ballot.epoch : 0,
                           fence && node_by_id(self, fence->ballot.owner)
                               ? (int)node_by_id(self, fence->ballot.owner)->index
                               : -1);
                *id = doc ? "L2" : "I2";
                return false;
            }
        }
    }
    return true;
}

/* L5: a living replica of what goes on has what was found in each repository. */
static void check_bundles(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    bool is_replica = false;
    for (size_t i = 0; doc->fence && i < doc->fence->rep_count; i++)
        is_replica = is_replica || id_node_short(&doc->fence->reps[i]) == node->id;
    for (uint32_t p = 0; is_replica && doc->req && p < doc->req->project_count; p++) {
        const struct doc_source *source = doc_source(doc, p);
        if (source && doc_hash_is_set(&source->bundle) &&
            !disk_has_blob(&node->disk, &source->bundle))
            check_violation(self, "L5", "%s is a replica of %" PRIu64 " and has not p%u's bundle",
                            node->label, doc->id, p);
    }
}

#define KEPT_US (90 * SIM_S) /* one that is left alone waits for 30 s before it leads */

static void check_kept(struct sim *self)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        if (!node->is_up || self->now_us - self->disturbed_us < KEPT_US)
            continue;
        for (size_t d = 0; d < node->disk.doc_count; d++)
            if (!node->disk.docs[d]->cancel && !doc_is_final(node->disk.docs[d]))
                check_bundles(self, node, node->disk.docs[d]);
    }
}

/* L5: a secret is gone when what it was for is over. */
static bool secrets_are_gone(const struct sim *self, struct buf *why)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct sim_eval *eval = &self->evals[i];
        for (unsigned n = 0; n < self->node_count; n++) {
            const struct sim_node *node = &self->nodes[n];
            bool is_open = cloner_is_named(node, &eval->req.secret, false);
            if (!node->is_up || is_open || !doc_hash_is_set(&eval->req.secret) ||
                check_is_torn(self, eval->id) || !disk_has_blob(&node->disk, &eval->req.secret))
                continue;
            buf_printf(why, "%s still has the secret of %" PRIu64, node->label, eval->id);
            return false;
        }
    }
    return true;
}

static uint64_t root_of(const struct sim *self, const struct sim_node *node)
{
    uint64_t root = docs_root(&node->docs);
    for (size_t i = 0; i < node->disk.doc_count; i++)
        if (check_is_torn(self, node->disk.docs[i]->id))
            root ^= node->disk.docs[i]->digest;
    return root;
}

static bool stores_agree(const struct sim *self, struct buf *why)
{
    const struct sim_node *first = first_up(self);
    for (unsigned i = 0; first && i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        if (node->is_up && root_of(self, node) != root_of(self, first)) {
            buf_printf(why, "%s and %s have other documents", first->label, node->label);
            return false;
        }
    }
    return true;
}

/* ---- retries and warnings -------------------------------------------------------------------- */

static bool has_expired(const struct sim *self, const struct sim_eval *request)
{
    for (size_t i = 0; i < self->eval_count; i++)
        if (self->evals[i].request == request && self->evals[i].let_go)
            return true;
    return false;
}

/* L9: all nodes would give a retry the same evaluation. */
static bool keys_agree(const struct sim *self, struct buf *why)
{
    const struct sim_node *first = first_up(self);
    for (size_t i = 0; first && i < self->eval_count; i++) {
        const struct sim_eval *eval = &self->evals[i];
        if (eval->id != eval->req.key_hash || has_expired(self, eval))
            continue;
        uint64_t found = mesh_find_key(first->mesh, eval->id).eid;
        for (unsigned n = 0; n < self->node_count; n++) {
            const struct sim_node *node = &self->nodes[n];
            if (!node->is_up || mesh_find_key(node->mesh, eval->id).eid == found)
                continue;
            buf_printf(why, "%s and %s differ on the key %" PRIu64, first->label, node->label,
                       eval->id);
            return false;
        }
    }
    return true;
}

static bool misses_member(const struct mesh *mesh)
{
    const struct member_list *list = mesh_member_list(mesh);
    for (size_t i = 0; i < list->count; i++)
        if (member_list_is_absent(list->members[i]))
            return true;
    return false;
}

/* L10: the warning about stale data ends, and no member is missed, unless nodes are lost without a
 * successor. Empty nodes that lose a peer before their first round with it never catch up, until the
 * operator retires it. */
static bool none_is_stale(const struct sim *self, struct buf *why)
{
    for (unsigned n = 0; self->disks_lost > 0 && n < self->node_count; n++)
        if (self->nodes[n].is_up && mesh_catch_up(self->nodes[n].mesh) == CATCH_UP_STALE)
            return true;
    for (unsigned n = 0; self->gone == 0 && n < self->all_count; n++) {
        const struct mesh *mesh = self->nodes[n].mesh;
        if (!self->nodes[n].is_up || (!mesh_may_be_stale(mesh) && !misses_member(mesh)))
            continue;
        buf_printf(why, "%s still misses a member or its data", self->nodes[n].label);
        return false;
    }
    return true;
}

/* ---- slots ----------------------------------------------------------------------------------- */

/* L4: nobody is idle for long while there is something to do. */
static void check_idle(struct sim *self)
{
    size_t waiting = 0, busy = 0;
    for (unsigned i = 0; i < self->all_count; i++) {
        if (!self->nodes[i].is_up)
            continue;
        waiting += mesh_load(self->nodes[i].mesh).waiting;
        busy += self->nodes[i].job_count;
    }
    if (waiting == 0 || busy > 0 || pythons_is_one_lost(self)) {
        self->check_idle_us = self->now_us;
        return;
    }
    if (self->now_us - self->check_idle_us > IDLE_US && self->now_us - self->calm_us > MEMBERS_US) {
        check_violation(self, "L4", "%zu modules wait, and every slot is idle", waiting);
        self->check_idle_us = self->now_us;
    }
}

/* A node that drains has nothing left after a while. */
static void check_drain(struct sim *self)
{
    for (unsigned i = 0; i < self->all_count; i++)
        if (self->nodes[i].is_up && self->nodes[i].is_leaving &&
            self->now_us - self->calm_us > MEMBERS_US)
            check_violation(self, "L2", "%s drains and has not come to its end",
                            self->nodes[i].label);
}

bool check_is_settled(struct sim *self, const char **id, struct buf *why)
{
    check_idle(self);
    check_drain(self);
    check_kept(self);
    *id = "L3";
    if (!members_agree(self, why)) {
        if (self->now_us - self->disturbed_us > MEMBERS_US && !self->is_members_late) {
            self->is_members_late = true;
            check_violation(self, "L3", "%s", buf_str(why));
        }
        return false;
    }
    *id = "L8";
    if (!check_all_serve(self, why))
        return false;
    *id = "L7";
    if (!damage_is_repaired(self, why))
        return false;
    *id = "L2";
    if (!evals_are_done(self, id, why))
        return false;
    *id = "I23";
    if (!deleted_are_gone(self, why))
        return false;
    *id = "L1";
    if (!stores_agree(self, why))
        return false;
    *id = "L9";
    if (!keys_agree(self, why))
        return false;
    *id = "L10";
    if (!none_is_stale(self, why))
        return false;
    *id = "W3";
    if (!workers_have_forgotten(self, why))
        return false;
    *id = "L5";
    if (!secrets_are_gone(self, why))
        return false;
    *id = "L6";
    if (!check_copies(self, why))
        return false;
    return self->now_us - self->calm_us > 5 * SIM_S; /* the last submission was made */
}

/* ---- the end --------------------------------------------------------------------------------- */

/* I3: of each module of each project's plan exactly one record counts. */
static void check_counts(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    if (!doc->req || !doc->seal)
        return;
    size_t counted = 0;
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        struct doc_project project;
        const struct doc_plan *plan = doc_plan(doc, p);
        doc_project(doc, p, &project);
        if (!plan && !project.failure && !doc->seal->cancelled)
            check_violation(self, "I3", "%s: %" PRIu64 " p%u is done without a plan", node->label,
                            doc->id, p);
        if (!plan || plan->setup.outcome != OUTCOME_NONE)
            continue;
        for (uint32_t m = 0; m < plan->module_count; m++) {
            const struct doc_rec *rec = doc_counted(doc, p, m);
            if (!rec && !doc->seal->cancelled)
                check_violation(self, "I3", "%s: %" PRIu64 " p%u m%u is done without a record",
                                node->label, doc->id, p, m);
            counted += rec != NULL;
        }
    }
    if (counted > doc->seal->vec_count)
        check_violation(self, "I3", "%s: %" PRIu64 " counts %zu records, and sealed %zu",
                        node->label, doc->id, counted, doc->seal->vec_count);
}

/* I29: an acknowledged evaluation is cancelled only on request. Earlier releases gave two
 * acceptances of a key one id, so their requests are exempt. */
static void check_receipt(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    const struct sim_eval *eval = load_find(self, doc->id);
    if (!eval || ((eval->tries > 1 || eval->req.key) && !eval->req.key_hash))
        return;
    if (eval->is_acked && !eval->cancel_wanted && doc->seal && doc->seal->cancelled)
        check_violation(self, "I29", "%s: %" PRIu64 " was acknowledged, and is cancelled",
                        node->label, doc->id);
    if (eval->req.key_hash && doc->conflicts)
        check_violation(self, "I29", "%s: %" PRIu64 " was accepted twice", node->label, doc->id);
}

void check_end(struct sim *self)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        for (size_t d = 0; node->is_up && d < node->disk.doc_count; d++) {
            sim_mix(self, node->disk.docs[d]->digest);
            check_counts(self, node, node->disk.docs[d]);
            check_receipt(self, node, node->disk.docs[d]);
            check_lasting(self, node, node->disk.docs[d]);
            check_evidence_end(self, node, node->disk.docs[d]);
        }
    }
}
