/* The stored form of a delta, which is any selection of the parts of one document. Nodes send
 * deltas to each other and append them to their logs. delta_table, at the end, is the root of all
 * tables. */
#include "node/doc/doc_tables.h"

#include <assert.h>

/* ---- the fence: an evaluation's leader and replicas ------------------------------------------ */

static void write_replicas(const void *self, struct json_out *json)
{
    const struct doc_fence *fence = self;
    char hex[ID_NODE_HEX];
    json_out_key_array(json, "reps");
    for (size_t i = 0; i < fence->rep_count; i++)
        json_out_str(json, id_node_hex(&fence->reps[i], hex));
    json_out_close_array(json);
}

static void read_replicas(void *self, struct take *in, const json_t *from)
{
    struct doc_fence *fence = self;
    const json_t *array = take_array(in, from, "reps", DOC_REPS_MAX, &fence->rep_count);
    struct id_node *replicas = arena_take_array(in->arena, fence->rep_count, sizeof *replicas);
    for (size_t i = 0; i < fence->rep_count; i++) {
        const char *hex = json_string_value(json_array_get(array, i));
        if (!hex || !id_node_parse(hex, &replicas[i]))
            take_refuse(in, "reps", "contains an invalid node id");
    }
    fence->reps = replicas;
}

static void copy_replicas(void *self, struct arena *arena)
{
    struct doc_fence *fence = self;
    assert(fence->ballot.epoch > 0 && fence->rep_count <= DOC_REPS_MAX);
    fence->reps = fields_clone_bytes(fence->reps, fence->rep_count, sizeof *fence->reps, arena);
}

#define FIELD_STRUCT struct doc_leader
static const struct field doc_leader_rows[] = {
    {"node", FIELD_HEX(id)},
    {"name", FIELD_TEXT(name, DOC_NAME_MAX), .flags = FIELD_ALWAYS},
    {"addr", FIELD_TEXT(addr, DOC_ADDR_MAX), .flags = FIELD_ALWAYS},
};
static FIELD_TABLE(doc_leader);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_fence
static const struct field doc_fence_rows[] = {
    {FIELD_INLINE(ballot, ballot)},
    {"gen", FIELD_UINT(gen, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {FIELD_CUSTOM(.write = write_replicas, .read = read_replicas, .copy = copy_replicas)},
    {"first", FIELD_POINTER(first, doc_leader)},
};
FIELD_TABLE(doc_fence);
#undef FIELD_STRUCT

/* ---- the seal: an evaluation's final result -------------------------------------------------- */

/* All lists must be sorted by project (`p`), and the records (`vec`) then by module (`m`). */
static void check_seal(void *self, struct take *in)
{
    const struct doc_seal *seal = self;
    for (size_t i = 1; i < seal->source_count; i++)
        if (seal->sources[i - 1].p >= seal->sources[i].p)
            take_refuse(in, "sources", "is out of order");
    for (size_t i = 1; i < seal->plan_count; i++)
        if (seal->plans[i - 1].p >= seal->plans[i].p)
            take_refuse(in, "plans", "is out of order");
    for (size_t i = 1; i < seal->vec_count; i++) {
        const struct doc_rec *a = &seal->vec[i - 1], *b = &seal->vec[i];
        if (a->p > b->p || (a->p == b->p && a->m >= b->m))
            take_refuse(in, "vec", "is out of order");
    }
}

static void finish_seal(void *self)
{
    struct doc_seal *seal = self;
    assert(seal->ballot.epoch > 0);
    seal->dig = 0; /* doc_apply() computes the digest */
}

#define FIELD_STRUCT struct period
static const struct field period_rows[] = {
    {"from_ms", FIELD_UINT(from_ms, UINT32_MAX)},
    {"kind", FIELD_UINT(kind, UINT8_MAX)},
};
static FIELD_TABLE(period);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_seal
static const struct field doc_seal_rows[] = {
    {"state", FIELD_UINT(state, DOC_COMMITTED)},
    {FIELD_INLINE(ballot, ballot)},
    {"gen", FIELD_UINT(gen, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {"at_ms", FIELD_UINT(at_ms, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {"cancelled", FIELD_BOOL(cancelled)},
    {"taken_from", FIELD_POINTER(taken_from, doc_leader)},
    {"taken_by", FIELD_POINTER(taken_by, doc_leader)},
    {"periods", FIELD_ARRAY(periods, period_count, period, PERIODS_MAX)},
    {"sources", FIELD_ARRAY(sources, source_count, doc_source, DOC_PROJECTS_MAX)},
    {"sets", FIELD_ARRAY(sets.items, sets.count, doc_set, DOC_SETS_MAX)},
    {"plans", FIELD_ARRAY(plans, plan_count, doc_plan, DOC_PROJECTS_MAX)},
    {"vec", FIELD_ARRAY(vec, vec_count, doc_rec, DOC_RESULTS_MAX), .flags = FIELD_ALWAYS},
};
FIELD_TABLE(doc_seal, .after_read = check_seal, .after_copy = finish_seal);
#undef FIELD_STRUCT

/* ---- facts: values under keys, in documents that are not evaluations ------------------------- */

static void finish_fact(void *self)
{
    struct doc_fact *fact = self;
    assert(fact->rev > 0);
    fact->dig = 0; /* doc_apply() computes the digest */
}

#define FIELD_STRUCT struct doc_fact
static const struct field doc_fact_rows[] = {
    {"key", FIELD_TEXT(key, DOC_FACT_KEY_MAX), .flags = FIELD_ALWAYS},
    {"rev", FIELD_UINT(rev, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_NONZERO | FIELD_ASSERTED},
    {"value", FIELD_TEXT(value, DOC_FACT_VALUE_MAX), .flags = FIELD_ALWAYS},
};
FIELD_TABLE(doc_fact, .after_copy = finish_fact);
#undef FIELD_STRUCT

/* ---- the past: the tombstone of a deleted or expired evaluation ------------------------------ */

/* Unlike other optional texts, a missing summary is "" in memory, and not NULL. */
static void write_summary(const void *self, struct json_out *json)
{
    const struct doc_past *past = self;
    if (*past->summary)
        json_out_key_str(json, "summary", past->summary);
}

static void read_summary(void *self, struct take *in, const json_t *from)
{
    struct doc_past *past = self;
    const char *summary = take_optional(in, from, "summary", DOC_PAST_TEXT_MAX);
    past->summary = summary ? summary : "";
}

static void copy_summary(void *self, struct arena *arena)
{
    struct doc_past *past = self;
    past->summary = arena_text(arena, past->summary, DOC_PAST_TEXT_MAX);
}

#define FIELD_STRUCT struct doc_past
static const struct field doc_past_rows[] = {
    {"digest", FIELD_HEX(digest)},
    {"created_ms", FIELD_UINT(created_ms, ID_EVAL_MAX)},
    {"version", FIELD_UINT(version, UINT8_MAX), .flags = FIELD_ALWAYS},
    {FIELD_CUSTOM(.write = write_summary, .read = read_summary, .copy = copy_summary)},
};
FIELD_TABLE(doc_past);
#undef FIELD_STRUCT

/* ---- the delta ------------------------------------------------------------------------------- */

static void check_delta(void *self, struct take *in)
{
    const struct delta *delta = self;
    for (size_t i = 0; i < delta->base_count; i++)
        if (!doc_hash_is_set(&delta->bases[i].bundle))
            take_refuse(in, "base", "is missing");
}

#define FIELD_STRUCT struct delta
static const struct field delta_rows[] = {
    {"id", FIELD_UINT(id, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_NONZERO},
    {"req", FIELD_POINTER(req, doc_req)},
    {"fence", FIELD_POINTER(fence, doc_fence)},
    {"sources", FIELD_ARRAY(sources, source_count, doc_source, DOC_PROJECTS_MAX)},
    {"sets", FIELD_ARRAY(sets.items, sets.count, doc_set, DOC_SETS_MAX)},
    {"plans", FIELD_ARRAY(plans, plan_count, doc_plan, DOC_PROJECTS_MAX)},
    {"cancel", FIELD_BOOL(cancel)},
    {"res", FIELD_ARRAY(res, res_count, doc_rec, DOC_RESULTS_MAX)},
    {"seal", FIELD_POINTER(seal, doc_seal)},
    {"com", FIELD_OBJECT(com, ballot)},
    {"degraded", FIELD_BOOL(degraded)},
    {"conflicts", FIELD_UINT(conflicts, DOC_TWO_RESULTS | DOC_TWO_REQUESTS)},
    {"bases", FIELD_ARRAY(bases, base_count, doc_base, DOC_BASES_MAX)},
    {"facts", FIELD_ARRAY(facts, fact_count, doc_fact, DOC_FACTS_MAX)},
    {"past", FIELD_POINTER(past, doc_past)},
};
FIELD_TABLE(delta, .after_read = check_delta);
#undef FIELD_STRUCT
