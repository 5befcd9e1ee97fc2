/* Merges tombstones. A document's `past` records that its evaluation was deleted by a user (purged)
 * or has expired. An expired document keeps the digest that it had, so nodes that still store the
 * result see no difference to repair. The digest of a purged document depends only on its id. */
#include "node/doc/doc_past.h"

#include "node/doc/doc_part.h"
#include "node/doc/doc_tables.h"
#include "proto/base/mem.h"

#include <assert.h>

bool doc_is_purged(const struct doc *doc) { return doc->past && doc->past->digest == DOC_PURGED; }

bool doc_is_gone(const struct doc *doc) { return doc->past && !doc->seal; }

bool doc_would_expire(const struct doc *doc, const struct delta *delta)
{
    return delta->past && delta->past->digest != DOC_PURGED && !(doc && doc_is_final(doc));
}

void doc_purge(uint64_t id, struct delta *out)
{
    static const struct doc_past purged = {.digest = DOC_PURGED, .summary = ""};
    *out = (struct delta){.id = id, .past = &purged};
}

void doc_drop_content(struct doc *self)
{
    assert(self->past);
    struct doc *old_content = mem_dup(self, sizeof *self);
    struct doc *empty = doc_new(self->id);
    *self = *empty;
    free(empty);
    self->past = old_content->past;
    self->past_arena = old_content->past_arena;
    self->digest = old_content->digest;
    old_content->past_arena = NULL;
    doc_free(old_content);
}

bool doc_has_past(const struct doc *doc, const struct doc_past *past)
{
    return doc->past && doc->past->digest >= past->digest;
}

/* An expiry leaves a final result in place. Unfinished content is freed, because the tombstone
 * shows that the evaluation has ended on another node. A purge always frees the content. */
void doc_join_past(struct doc *doc, const struct doc_past *past, unsigned *changed)
{
    if (doc_has_past(doc, past))
        return;
    bool is_final = doc_is_final(doc) && !doc_is_gone(doc);
    struct arena *arena = arena_new(512);
    const struct doc_past *copy = fields_clone(&doc_past_table, past, 1, arena);
    arena_free(doc->past_arena);
    doc->past_arena = arena;
    doc->past = copy;
    doc->digest = copy->digest;
    if (doc_is_purged(doc)) {
        owned_buf text = BUF_INIT;
        doc->digest = doc_part_dig(&text, 'x', &(struct delta){.id = doc->id});
    }
    if (!is_final || doc_is_purged(doc))
        doc_drop_content(doc);
    *changed |= DOC_CHANGED_PAST;
}
