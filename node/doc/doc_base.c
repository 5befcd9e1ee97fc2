#include "node/doc/doc_base.h"

#include "node/doc/doc_part.h"
#include "node/doc/put.h"
#include "node/doc/take.h"
#include "proto/base/mem.h"

#include <string.h>

static int compare(const void *left, const void *right)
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
    return doc->base_count > 0 && bsearch(base, doc->bases, doc->base_count, sizeof *base, compare);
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
        for (; at > 0 && compare(&doc->bases[at - 1], base) > 0; at--)
            doc->bases[at] = doc->bases[at - 1];
        doc->bases[at] = *base;
        uint64_t dig = doc_part_dig(&text, 'b',
                                    &(struct delta){.id = doc->id, .bases = base, .base_count = 1});
        doc->digest ^= dig;
        doc->bases_dig ^= dig;
        *changed |= DOC_CHANGED_BASE;
    }
}

void put_base(struct json_out *json, const struct doc_base *base)
{
    put_hash(json, "base", &base->bundle);
    put_hash(json, "base_tree", &base->tree);
    put_count(json, "base_gen", base->gen);
}

void put_bases(struct json_out *json, const struct doc_base *bases, size_t count)
{
    if (count == 0)
        return;
    json_out_key_array(json, "bases");
    for (size_t i = 0; i < count; i++) {
        json_out_open_object(json);
        put_base(json, &bases[i]);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

struct doc_base take_base(struct take *in, const void *object_json)
{
    return (struct doc_base){.bundle = take_hash(in, object_json, "base"),
                             .tree = take_hash(in, object_json, "base_tree"),
                             .gen = (uint32_t)take_uint(in, object_json, "base_gen", UINT32_MAX)};
}

const struct doc_base *take_bases(struct take *in, const void *delta_json, size_t *count)
{
    const json_t *array = take_array(in, delta_json, "bases", DOC_BASES_MAX, count);
    struct doc_base *bases = arena_take_array(in->arena, *count, sizeof *bases);
    for (size_t i = 0; i < *count; i++) {
        bases[i] = take_base(in, json_array_get(array, i));
        if (!doc_hash_is_set(&bases[i].bundle))
            take_refuse(in, "base", "is missing");
    }
    return bases;
}
