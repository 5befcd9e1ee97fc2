/* Typed functions for copying the parts of a document. The tables say how each field is copied. */
#include "node/doc/doc_copy.h"

#include "node/doc/doc_tables.h"

struct doc_req *doc_copy_req(struct arena *arena, const struct doc_req *from)
{
    return fields_clone(&doc_req_table, from, 1, arena);
}

struct doc_fence *doc_copy_fence(struct arena *arena, const struct doc_fence *from)
{
    return fields_clone(&doc_fence_table, from, 1, arena);
}

struct doc_source *doc_copy_source(struct arena *arena, const struct doc_source *from)
{
    return fields_clone(&doc_source_table, from, 1, arena);
}

struct doc_plan *doc_copy_plan(struct arena *arena, const struct doc_plan *from)
{
    return fields_clone(&doc_plan_table, from, 1, arena);
}

struct doc_rec *doc_copy_rec(struct arena *arena, const struct doc_rec *from)
{
    return fields_clone(&doc_rec_table, from, 1, arena);
}

struct doc_seal *doc_copy_seal(struct arena *arena, const struct doc_seal *from)
{
    return fields_clone(&doc_seal_table, from, 1, arena);
}

uint64_t doc_source_hash(const struct doc_source *source)
{
    struct arena *arena = arena_new(1024);
    uint64_t hash = doc_copy_source(arena, source)->hash;
    arena_free(arena);
    return hash;
}

uint64_t doc_plan_hash(const struct doc_plan *plan)
{
    struct arena *arena = arena_new(1024);
    uint64_t hash = doc_copy_plan(arena, plan)->hash;
    arena_free(arena);
    return hash;
}

void delta_copy(const struct delta *from, struct delta *out)
{
    size_t records = from->res_count + (from->seal ? from->seal->vec_count : 0);
    *out = *from;
    out->arena = arena_new(1024 + records * (sizeof(struct doc_rec) + 64));
    fields_copy(&delta_table, out, out->arena);
}
