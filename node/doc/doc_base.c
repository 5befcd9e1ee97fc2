/* Merges the replacement bases of a project that is stored as a patch to a base archive. They are a
 * sorted array without duplicates, and merging takes the union. Each base adds its hash to the
 * document's digest by XOR, so the order of arrival does not matter. */
#include "node/doc/doc_base.h"

#include "node/doc/doc_part.h"
#include "proto/base/mem.h"

#include <string.h>

static int compare_bases(const void *left, const void *right)
{
    const struct doc_base *a = left, *b = right;
    if (a->gen != b->gen)
        return a->gen > b->gen ? 1 : -1;
    int order = memcmp(&a->bundle, &b->bundle, sizeof a->bundle);
    return order ? order : memcmp(&a->tree, &b->tree, sizeof a->tree);
}

void doc_each_base(const struct doc *doc, doc_blob_fn *fn, void *arg)
{
    for (size_t p = 0; doc->req && p < doc->req->project_count; p++)
        if (doc_hash_is_set(&doc->req->projects[p].base.bundle))
            fn(arg, &doc->req->projects[p].base.bundle);
    for (size_t i = 0; i < doc->base_count; i++)
        fn(arg, &doc->bases[i].bundle);
}

bool doc_has_base(const struct doc *doc, const struct doc_base *base)
{
    return doc->base_count > 0 &&
           bsearch(base, doc->bases, doc->base_count, sizeof *base, compare_bases);
}

void doc_join_bases(struct doc *doc, const struct delta *delta, unsigned *changed)
{
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < delta->base_count; i++) {
        const struct doc_base *base = &delta->bases[i];
        if (doc_has_base(doc, base))
            continue;
        size_t at = doc->base_count++;
        doc->bases = mem_resize(doc->bases, doc->base_count, sizeof *base);
        for (; at > 0 && compare_bases(&doc->bases[at - 1], base) > 0; at--)
            doc->bases[at] = doc->bases[at - 1];
        doc->bases[at] = *base;
        uint64_t digest = doc_part_dig(
            &text, 'b', &(struct delta){.id = doc->id, .bases = base, .base_count = 1});
        doc->digest ^= digest;
        doc->bases_dig ^= digest;
        *changed |= DOC_CHANGED_BASE;
    }
}
