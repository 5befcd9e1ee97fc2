/* Destroys stored data in the simulator, and checks rule L7: every loss is repaired. Random damage
 * always spares one node that has the data. Each lost result or file is recorded, and must be back
 * after the faults have ended, unless the node no longer needs it or no node can supply it. */
#include "tests/sim/damage.h"

#include "node/mesh/copies.h"
#include "node/mesh/keeper.h"
#include "proto/base/mem.h"
#include "tests/sim/check_inner.h"

#include <assert.h>
#include <inttypes.h>

static void copy_without_results(void *to, const struct delta *piece)
{
    struct delta rest = *piece;
    struct err err = ERR_INIT;
    unsigned changed;
    rest.res_count = 0;
    if (doc_apply(to, &rest, &changed, &err) != 0)
        abort();
}

static void note_loss(struct sim_disk *disk, uint64_t eval, enum docs_loss kind)
{
    CHECK_ADD(disk, losses, loss_count, loss_room, (struct sim_loss){eval, kind});
}

void damage_log(struct sim *self, struct sim_node *node, uint64_t eval)
{
    assert(!node->is_up);
    SIM_CHART(self, "%s loses all records of %" PRIu64, node->label, eval);
    note_loss(&node->disk, eval, DOCS_LOST_RECORDS);
    disk_replace(&node->disk, disk_find(&node->disk, eval), NULL);
    check_forget(self, node);
}

void damage_records(struct sim *self, struct sim_node *node, uint64_t eval)
{
    struct doc *doc = disk_find(&node->disk, eval), *rest = NULL;
    assert(doc_is_final(doc) || !node->is_up);
    SIM_CHART(self, "%s loses records of %" PRIu64, node->label, eval);
    some_count(doc_is_final(doc) ? SOME_LOST_RESULT : SOME_LOST_RECORDS);
    note_loss(&node->disk, eval, doc_is_final(doc) ? DOCS_LOST_RESULT : DOCS_LOST_RECORDS);
    if (doc_is_final(doc)) {
        CHECK_ADD(self->check, losses, loss_count, loss_room,
                  (struct check_loss){.node = node->index, .eval = eval});
    } else {
        rest = doc_new(eval);
        doc_split(doc, copy_without_results, rest);
    }
    if (self->options.mutation == OWN_COUNT_LOST)
        docs_count(&node->disk.digests, eval, doc->digest);
    disk_replace(&node->disk, doc, rest);
    check_forget(self, node);
}

void damage_blob(struct sim *self, struct sim_node *node, uint64_t eval, const struct hash *blob,
                 bool is_noticed)
{
    assert(disk_has_blob(&node->disk, blob));
    SIM_CHART(self, "%s loses a file of %" PRIu64, node->label, eval);
    some_count(is_noticed ? SOME_QUARANTINED : SOME_VANISHED);
    CHECK_ADD(self->check, losses, loss_count, loss_room,
              (struct check_loss){.node = node->index, .eval = eval, .blob = *blob});
    disk_remove_blob(&node->disk, blob);
    if (is_noticed)
        node_step(self, node, &(struct mesh_event){.kind = MESH_DAMAGED, .blob = *blob});
}

/* ---- random damage --------------------------------------------------------------------------- */

static bool has_same_doc(const struct sim_node *node, const struct doc *doc)
{
    const struct doc *own = disk_find(&node->disk, doc->id);
    return own && own->digest == doc->digest && !own->past;
}

/* Makes `node` lose `blob` or, if that is NULL, its records of `doc`, which is the spared node's
 * copy. */
static void strike_node(struct sim *self, struct sim_node *node, const struct doc *doc,
                        const struct hash *blob)
{
    if (!has_same_doc(node, doc) || (blob && !disk_has_blob(&node->disk, blob)))
        return;
    if (node->is_up && (!doc_is_final(doc) || node->paused_until_us > self->now_us ||
                        sim_chance(&self->fault_rand, 300000))) {
        node_crash(self, node->index, NODE_POWER);
        node_boot(self, node->index);
    }
    if (blob)
        damage_blob(self, node, doc->id, blob, node->is_up);
    else if (has_same_doc(node, doc)) /* The crash may have left further records. */
        damage_records(self, node, doc->id);
}

void damage_strike(struct sim *self)
{
    struct rand *rand = &self->fault_rand;
    const struct sim_node *spared = &self->nodes[rand_below(rand, self->node_count)];
    if (spared->disk.doc_count == 0)
        return;
    const struct doc *doc = spared->disk.docs[rand_below(rand, spared->disk.doc_count)];
    owned_mem struct wire_file *files = NULL;
    size_t count = doc_is_final(doc) ? inventory_list_files(doc, &files) : 0;
    const struct hash *blob = count > 0 ? &files[rand_below(rand, count)].hash : NULL;
    if (blob && (!disk_has_blob(&spared->disk, blob) || sim_chance(rand, 150000)))
        blob = NULL;
    if (doc->past)
        return;
    /* Damage to an unfinished document needs a restart; too many would let no evaluation end. */
    if (!doc_is_final(doc) && sim_chance(rand, 900000))
        return;
    uint32_t ppm = sim_chance(rand, 500000) ? 1000000 : 300000;
    for (unsigned i = 0; i < self->node_count; i++)
        if (i != spared->index && sim_chance(rand, ppm))
            strike_node(self, &self->nodes[i], doc, blob);
}

/* ---- checking the repair --------------------------------------------------------------------- */

/* A file is not offered when its evaluation has expired, or has got another result. */
static bool is_offered(const struct sim_node *node, const struct check_loss *loss)
{
    const struct doc *doc = disk_find(&node->disk, loss->eval);
    owned_mem struct wire_file *files = NULL;
    size_t count = doc ? inventory_list_files(doc, &files) : 0;
    for (size_t i = 0; i < count; i++)
        if (mesh_is_same_hash(&files[i].hash, &loss->blob))
            return disk_has_blob(&node->disk, &loss->blob);
    return false;
}

static bool is_loss_repaired(const struct sim *self, const struct check_loss *loss)
{
    const struct sim_node *node = &self->nodes[loss->node];
    const struct doc *doc = disk_find(&node->disk, loss->eval);
    if (!node->is_up || !doc || !doc_is_final(doc))
        return false;
    owned_inventory inventory = {0};
    inventory_init(&inventory, doc);
    if (doc_is_gone(doc) || disk_has_blob(&node->disk, &loss->blob) ||
        !copies_is_keeper(node->mesh, &inventory))
        return true;
    for (unsigned i = 0; i < self->node_count; i++)
        if (is_offered(&self->nodes[i], loss))
            return false;
    return true;
}

bool damage_is_repaired(struct sim *self, struct buf *why)
{
    for (size_t i = 0; i < self->check->loss_count; i++) {
        const struct check_loss *loss = &self->check->losses[i];
        if (is_loss_repaired(self, loss))
            continue;
        buf_printf(why, "%s has not got %s of %" PRIu64 " back", self->nodes[loss->node].label,
                   doc_hash_is_set(&loss->blob) ? "a file" : "the result", loss->eval);
        return false;
    }
    return true;
}
