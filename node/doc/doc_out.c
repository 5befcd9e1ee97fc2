/* Encodes deltas and whole documents as JSON. The form is canonical: the tables fix the order of
 * the keys and which of them are left out, so equal values have equal text.
 *
 * A whole document is written as a delta with a digest. Its seal (the final result) contains
 * sources, plans and records. Those are not written again outside the seal, because merging the
 * seal restores them. */
#include "node/doc/doc_json.h"
#include "node/doc/doc_part.h"
#include "node/doc/doc_tables.h"
#include "node/doc/put.h"

void doc_plan_encode(const struct doc_plan *plan, struct json_out *json)
{
    fields_write_object(&doc_plan_table, plan, json);
}

void doc_rec_encode(const struct doc_rec *rec, struct json_out *json)
{
    fields_write_object(&doc_rec_table, rec, json);
}

void doc_limit_encode(const struct doc_limit *limit, struct json_out *json)
{
    if (!limit->name)
        return;
    json_out_key(json, "limit");
    fields_write_object(&doc_limit_table, limit, json);
}

void put_user(struct json_out *json, const struct doc_user *user)
{
    fields_write(&doc_user_table, 0, user, json);
}

void delta_encode(const struct delta *delta, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    fields_write_object(&delta_table, delta, &json);
}

/* Writes the keys of a delta without its id, which is the first row. */
static void put_parts(struct json_out *json, const struct delta *parts)
{
    fields_write(&delta_table, 1, parts, json);
}

static void put_sources_and_plans(struct json_out *json, const struct doc *doc)
{
    if (doc->source_room > 0) {
        json_out_key_array(json, "sources");
        for (size_t p = 0; p < doc->source_room; p++)
            if (doc->sources[p] && !doc_seal_has_source(doc, doc->sources[p]))
                fields_write_object(&doc_source_table, doc->sources[p], json);
        json_out_close_array(json);
    }
    json_out_key_array(json, "plans");
    for (size_t p = 0; p < doc->plan_room; p++)
        for (const struct doc_tree_plan *at = doc->tree_plans[p]; at; at = at->next)
            if (!doc_seal_has_plan(doc, at->plan))
                doc_plan_encode(at->plan, json);
    json_out_close_array(json);
}

static void put_results(struct json_out *json, const struct doc *doc)
{
    owned_mem const struct doc_rec **all = doc_sorted_results(doc);
    json_out_key_array(json, "res");
    for (size_t i = 0; i < doc->res_count; i++) {
        const struct doc_rec *sealed = doc->seal ? doc_counted(doc, all[i]->p, all[i]->m) : NULL;
        if (!sealed || sealed->dig != all[i]->dig)
            doc_rec_encode(all[i], json);
    }
    json_out_close_array(json);
}

void doc_encode(const struct doc *doc, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_uint(&json, "id", doc->id);
    put_hex(&json, "digest", doc->digest);
    put_parts(&json, &(struct delta){.req = doc->req, .fence = doc->fence, .sets = {doc->sets, doc->set_count}});
    put_sources_and_plans(&json, doc);
    put_flag(&json, "cancel", doc->cancel);
    put_results(&json, doc);
    put_parts(&json, &(struct delta){.seal = doc->seal,
                                     .com = doc->com,
                                     .degraded = doc->degraded,
                                     .conflicts = doc->conflicts,
                                     .bases = doc->bases,
                                     .base_count = doc->base_count});
    if (doc->fact_count > 0) {
        json_out_key_array(&json, "facts");
        for (size_t i = 0; i < doc->fact_count; i++)
            fields_write_object(&doc_fact_table, doc->facts[i].fact, &json);
        json_out_close_array(&json);
    }
    put_parts(&json, &(struct delta){.past = doc->past});
    json_out_close_object(&json);
}
