/* Takes snapshots of a document for other threads. A snapshot duplicates the arrays and lists that
 * doc_apply() changes in place. The parts that they point to are immutable and live in arenas. An
 * arena hold postpones the freeing of arenas in this thread until the snapshot is freed. */
#include "node/doc/doc_view.h"

#include "node/doc/doc_part.h"
#include "proto/base/mem.h"

struct view {
    struct doc doc; /* must be first: doc_view_free() casts its address back */
    struct arena_hold hold;
};

static struct doc_tree_plan *copy_plans(const struct doc_tree_plan *from)
{
    struct doc_tree_plan *first = NULL, **end = &first;
    for (; from; from = from->next) {
        *end = mem_dup(from, sizeof *from);
        end = &(*end)->next;
    }
    return first;
}

const struct doc *doc_view_new(const struct doc *doc)
{
    struct view *self = mem_new(sizeof *self);
    struct doc *copy = &self->doc;
    arena_hold_begin(&self->hold);
    *copy = *doc;
    copy->sources = mem_dup(doc->sources, doc->source_room * sizeof(void *));
    copy->plans = mem_dup(doc->plans, doc->plan_room * sizeof(void *));
    copy->slots = mem_dup(doc->slots, doc->slot_room * sizeof *doc->slots);
    copy->bases = mem_dup(doc->bases, doc->base_count * sizeof *doc->bases);
    copy->sets = mem_dup(doc->sets, doc->set_count * sizeof *doc->sets);
    copy->facts = mem_dup(doc->facts, doc->fact_count * sizeof *doc->facts);
    copy->tree_plans = mem_new_array(doc->plan_room + 1, sizeof(void *));
    for (size_t p = 0; p < doc->plan_room; p++)
        copy->tree_plans[p] = copy_plans(doc->tree_plans[p]);
    copy->parts = copy->source_parts = NULL; /* only merging needs these */
    return copy;
}

void doc_view_free(const struct doc *doc)
{
    struct view *self = (struct view *)(uintptr_t)doc;
    if (!doc)
        return;
    for (size_t p = 0; p < doc->plan_room; p++)
        for (struct doc_tree_plan *at = doc->tree_plans[p], *next; at; at = next) {
            next = at->next;
            free(at);
        }
    free(doc->tree_plans);
    free(doc->bases);
    free(doc->sets);
    free(doc->facts);
    free(doc->slots);
    free(doc->plans);
    free(doc->sources);
    arena_hold_end(&self->hold);
    free(self);
}
