/* Checks rule L6 after the faults have ended: every file of a final evaluation is on three nodes,
 * or on all nodes that can keep it. */
#include "tests/sim/check_inner.h"

#include "node/mesh/copies.h"
#include "node/mesh/keeper.h"
#include "proto/base/mem.h"

#include <inttypes.h>

static bool can_keep(const struct sim_node *node)
{
    struct swim_view view;
    return node->is_up && swim_member(mesh_members(node->mesh), node->id, &view) &&
           !wire_member_is_worker(&view.member);
}

/* A node that has another request under this id (check_is_torn()) has no document for the files. */
static bool is_other_request(const struct doc *doc, const struct doc *final)
{
    return doc && doc->req && (doc->conflicts & DOC_TWO_REQUESTS) &&
           doc->req->created_ms != final->req->created_ms;
}

/* A node on which the evaluation has expired counts: its copy is not restored. */
static bool has_enough_copies(const struct sim *self, const struct doc *final,
                              const struct hash *blob)
{
    size_t nodes = 0, copies = 0;
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        const struct doc *doc = disk_find(&node->disk, final->id);
        if (!can_keep(node) || (is_other_request(doc, final) && !disk_has_blob(&node->disk, blob)))
            continue;
        nodes++;
        copies += disk_has_blob(&node->disk, blob) || (doc && doc_is_gone(doc));
    }
    return copies >= COPIES_WANTED || copies == nodes;
}

static bool are_copied(const struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    owned_mem struct wire_file *files = NULL;
    size_t count = doc_is_final(doc) ? inventory_list_files(doc, &files) : 0;
    for (size_t i = 0; i < count; i++)
        if (disk_has_blob(&node->disk, &files[i].hash) &&
            !has_enough_copies(self, doc, &files[i].hash))
            return false;
    return true;
}

bool check_copies(const struct sim *self, struct buf *why)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        const struct sim_node *node = &self->nodes[i];
        for (size_t d = 0; can_keep(node) && d < node->disk.doc_count; d++) {
            if (are_copied(self, node, node->disk.docs[d]))
                continue;
            buf_printf(why, "a file of %" PRIu64 " on %s has too few copies",
                       node->disk.docs[d]->id, node->label);
            return false;
        }
    }
    return true;
}
