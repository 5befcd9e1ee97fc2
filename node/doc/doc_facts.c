/* Looks up and merges facts, the versioned key-value pairs of a document.
 *
 * The facts are an array sorted by key. Each has its own arena, so that a replaced fact can be
 * freed alone. The document's digest is the XOR of the facts' digests (`dig`), so a replacement
 * updates it without reading the other facts. */
#include "node/doc/doc_facts.h"

#include "node/doc/doc_part.h"
#include "node/doc/doc_tables.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static int compare_key_to_slot(const void *key, const void *slot)
{
    return strcmp(key, ((const struct doc_fact_slot *)slot)->fact->key);
}

/* Returns the index of the fact with this key, or the index at which it would be inserted. */
static size_t find_fact_index(const struct doc *doc, const char *key)
{
    return array_lower_bound(key, doc->facts, doc->fact_count, sizeof *doc->facts,
                             compare_key_to_slot);
}

const struct doc_fact *doc_fact(const struct doc *doc, const char *key)
{
    size_t at = find_fact_index(doc, key);
    return at < doc->fact_count && strcmp(doc->facts[at].fact->key, key) == 0 ? doc->facts[at].fact
                                                                              : NULL;
}

const struct doc_fact *doc_fact_after(const struct doc *doc, const char *key)
{
    size_t at = find_fact_index(doc, key);
    if (at < doc->fact_count && strcmp(doc->facts[at].fact->key, key) == 0)
        at++;
    return at < doc->fact_count ? doc->facts[at].fact : NULL;
}

uint64_t doc_fact_next_revision(const struct doc *doc, const char *key)
{
    const struct doc_fact *fact = doc_fact(doc, key);
    return fact ? fact->rev + 1 : 1;
}

/* Says whether `a` replaces `b`: the later revision wins, and the digest breaks a tie. */
static bool is_newer(const struct doc_fact *a, const struct doc_fact *b)
{
    return a->rev > b->rev || (a->rev == b->rev && a->dig > b->dig);
}

/* Copies a fact into `arena`, and computes its digest. The letter 'a' distinguishes facts from
 * other kinds of parts in the hashed text. */
static const struct doc_fact *copy_fact(const struct doc *doc, struct arena *arena,
                                        const struct doc_fact *from)
{
    owned_buf text = BUF_INIT;
    struct doc_fact *copy = fields_clone(&doc_fact_table, from, 1, arena);
    copy->dig =
        doc_part_dig(&text, 'a', &(struct delta){.id = doc->id, .facts = copy, .fact_count = 1});
    return copy;
}

static struct doc_fact_slot *insert_slot(struct doc *doc, size_t at)
{
    doc->facts = mem_grow(doc->facts, &doc->fact_room, doc->fact_count + 1, sizeof *doc->facts);
    memmove(&doc->facts[at + 1], &doc->facts[at], (doc->fact_count - at) * sizeof *doc->facts);
    doc->fact_count++;
    doc->facts[at] = (struct doc_fact_slot){0};
    return &doc->facts[at];
}

void doc_join_facts(struct doc *doc, const struct doc_fact *facts, size_t count, unsigned *changed)
{
    for (size_t i = 0; i < count; i++) {
        struct arena *arena = arena_new(512);
        const struct doc_fact *copy = copy_fact(doc, arena, &facts[i]);
        const struct doc_fact *old = doc_fact(doc, copy->key);
        if (old && !is_newer(copy, old)) {
            arena_free(arena);
            continue;
        }
        size_t at = find_fact_index(doc, copy->key);
        struct doc_fact_slot *slot = old ? &doc->facts[at] : insert_slot(doc, at);
        doc->digest ^= copy->dig ^ (old ? old->dig : 0);
        arena_free(slot->arena);
        *slot = (struct doc_fact_slot){.arena = arena, .fact = copy};
        *changed |= DOC_CHANGED_FACT;
    }
}

struct doc *doc_with_facts(const struct doc *doc, uint64_t id, const struct doc_fact *facts,
                           size_t count)
{
    assert(!doc || doc->id == id);
    struct doc *copy = doc_new(id);
    unsigned changed = 0;
    for (size_t i = 0; doc && i < doc->fact_count; i++) {
        insert_slot(copy, i)->fact = doc->facts[i].fact;
        copy->digest ^= doc->facts[i].fact->dig;
    }
    doc_join_facts(copy, facts, count, &changed);
    return copy;
}

bool doc_has_fact(const struct doc *doc, const struct doc_fact *fact)
{
    const struct doc_fact *old = doc_fact(doc, fact->key);
    if (!old || old->rev != fact->rev)
        return old && old->rev > fact->rev;
    struct arena *arena = arena_new(512);
    bool is_known = !is_newer(copy_fact(doc, arena, fact), old);
    arena_free(arena);
    return is_known;
}

void doc_free_facts(struct doc *doc)
{
    for (size_t i = 0; i < doc->fact_count; i++)
        arena_free(doc->facts[i].arena);
    free(doc->facts);
}
