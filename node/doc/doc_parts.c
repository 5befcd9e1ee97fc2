/* What is done with a whole document: sealing it, taking it apart, naming its blobs. */
#include "node/doc/arena.h"
#include "node/doc/doc.h"
#include "node/doc/doc_copy.h"
#include "node/doc/doc_part.h"
#include "proto/base/mem.h"

#include <assert.h>

void delta_fini(struct delta *self)
{
    arena_free(self->arena);
    *self = (struct delta){0};
}

static void count_sources(const struct doc *self, struct arena *arena, struct doc_seal *seal)
{
    struct doc_source *sources = arena_take_array(arena, self->source_room, sizeof *sources);
    for (uint32_t p = 0; p < self->source_room; p++)
        if (doc_source(self, p))
            sources[seal->source_count++] = *doc_source(self, p);
    seal->sources = sources;
}

void doc_work(const struct doc *self, struct delta *out)
{
    *out = (struct delta){.id = self->id, .arena = arena_new(4096)};
    size_t project_count = self->req ? self->req->project_count : self->plan_room;
    struct doc_plan *plans = arena_take_array(out->arena, project_count, sizeof *plans);
    size_t module_count = 0;
    for (uint32_t p = 0; p < project_count; p++) {
        const struct doc_plan *plan = doc_plan(self, p);
        if (plan)
            plans[out->plan_count++] = *plan;
        module_count += plan ? plan->module_count : 0;
    }
    struct doc_rec *recs = arena_take_array(out->arena, module_count, sizeof *recs);
    for (size_t i = 0; i < out->plan_count; i++) {
        for (uint32_t m = 0; m < plans[i].module_count; m++) {
            const struct doc_rec *rec = doc_counted(self, plans[i].p, m);
            if (rec)
                recs[out->res_count++] = *rec;
        }
    }
    out->plans = plans;
    out->res = recs;
}

void doc_make_seal(const struct doc *self, struct ballot ballot, uint64_t gen, uint64_t at_ms,
                   struct delta *out)
{
    *out = (struct delta){.id = self->id, .arena = arena_new(4096)};
    struct doc_seal *seal = arena_take(out->arena, sizeof *seal);
    owned_delta work = {0};
    if (self->seal) {
        assert(self->seal->state == DOC_PROPOSED);
        *seal = *self->seal;
    } else {
        seal->cancelled = self->cancel;
        seal->at_ms = at_ms;
        count_sources(self, out->arena, seal);
        seal->sets = doc_own_sets(self);
        doc_work(self, &work);
        seal->plans = work.plans;
        seal->plan_count = work.plan_count;
        seal->vec = work.res;
        seal->vec_count = work.res_count;
    }
    seal->ballot = ballot;
    seal->gen = gen;
    out->seal = doc_copy_seal(out->arena, seal);
}

/* An earlier set of versions may still turn up, and then the project runs again. */
static bool may_be_voided(const struct doc_plan *plan)
{
    return plan->use_count > 0 && plan->ballot.owner != 0;
}

size_t delta_bundles(const struct delta *self, struct hash *out)
{
    const struct doc_req *req = self->req;
    owned_mem size_t *left = mem_new_array(req->project_count + 1, sizeof *left);
    size_t count = 0;
    for (size_t p = 0; p < req->project_count; p++)
        left[p] = SIZE_MAX; /* nobody knows how much */
    for (size_t i = 0; i < self->plan_count; i++)
        if (self->plans[i].p < req->project_count && !may_be_voided(&self->plans[i]))
            left[self->plans[i].p] =
                self->plans[i].setup.outcome == OUTCOME_NONE ? self->plans[i].module_count : 0;
    for (size_t i = 0; i < self->res_count; i++)
        if (self->res[i].p < req->project_count && left[self->res[i].p] > 0)
            left[self->res[i].p]--;
    for (size_t p = 0; p < req->project_count; p++) {
        if (left[p] > 0 && doc_hash_is_set(&req->projects[p].bundle))
            out[count++] = req->projects[p].bundle;
        if (left[p] > 0 && doc_hash_is_set(&req->projects[p].base.bundle))
            out[count++] = req->projects[p].base.bundle;
    }
    bool is_kept_whole = req->rerun_of && count == 0 && req->kind == DOC_ZIP;
    if (!is_kept_whole && doc_hash_is_set(&req->overlay))
        out[count++] = req->overlay;
    return count;
}

/* Records of one piece: some 100 KB of JSON. */
#define PIECE_RECORDS 256

static void split_results(const struct doc *self, doc_split_fn *fn, void *arg)
{
    owned_mem const struct doc_rec **all = doc_sorted_results(self);
    owned_mem struct doc_rec *some = mem_new_array(PIECE_RECORDS, sizeof *some);
    size_t count = 0;
    for (size_t i = 0; i < self->res_count; i++) {
        const struct doc_rec *sealed = self->seal ? doc_counted(self, all[i]->p, all[i]->m) : NULL;
        if (!sealed || sealed->dig != all[i]->dig) /* else the seal brings it */
            some[count++] = *all[i];
        if (count == PIECE_RECORDS || (count > 0 && i + 1 == self->res_count)) {
            fn(arg, &(struct delta){.id = self->id, .res = some, .res_count = count});
            count = 0;
        }
    }
}

bool doc_seal_has_source(const struct doc *self, const struct doc_source *source)
{
    const struct doc_source *sealed = doc_sealed_source(self, source->p);
    return sealed && sealed->hash == source->hash &&
           ballot_compare(sealed->ballot, source->ballot) == 0;
}

bool doc_seal_has_plan(const struct doc *self, const struct doc_plan *plan)
{
    const struct doc_plan *sealed = self->seal ? doc_plan(self, plan->p) : NULL;
    return sealed && sealed->hash == plan->hash &&
           ballot_compare(sealed->ballot, plan->ballot) == 0;
}

static void split_content(const struct doc *self, doc_split_fn *fn, void *arg)
{
    fn(arg, &(struct delta){
                .id = self->id, .req = self->req, .fence = self->fence, .cancel = self->cancel});
    for (size_t p = 0; p < self->source_room; p++)
        if (self->sources[p] && !doc_seal_has_source(self, self->sources[p]))
            fn(arg,
               &(struct delta){.id = self->id, .sources = self->sources[p], .source_count = 1});
    if (self->set_count > 0)
        fn(arg, &(struct delta){.id = self->id, .sets = {self->sets, self->set_count}});
    for (size_t p = 0; p < self->plan_room; p++)
        for (const struct doc_tree_plan *at = self->tree_plans[p]; at; at = at->next)
            if (!doc_seal_has_plan(self, at->plan))
                fn(arg, &(struct delta){.id = self->id, .plans = at->plan, .plan_count = 1});
    split_results(self, fn, arg);
    if (self->seal || self->com.epoch > 0 || self->degraded)
        fn(arg,
           &(struct delta){
               .id = self->id, .seal = self->seal, .com = self->com, .degraded = self->degraded});
    if (self->conflicts)
        fn(arg, &(struct delta){.id = self->id, .conflicts = self->conflicts});
    if (self->base_count > 0)
        fn(arg,
           &(struct delta){.id = self->id, .bases = self->bases, .base_count = self->base_count});
    for (size_t i = 0; i < self->fact_count; i++)
        fn(arg, &(struct delta){.id = self->id, .facts = self->facts[i].fact, .fact_count = 1});
}

void doc_split(const struct doc *self, doc_split_fn *fn, void *arg)
{
    if (!doc_is_gone(self))
        split_content(self, fn, arg);
    if (self->past) /* behind the rest, which it would keep out */
        fn(arg, &(struct delta){.id = self->id, .past = self->past});
}

static void name_blob(const struct hash *blob, doc_blob_fn *fn, void *arg)
{
    if (doc_hash_is_set(blob))
        fn(arg, blob);
}

static void name_rec_blobs(const struct doc_rec *rec, doc_blob_fn *fn, void *arg)
{
    name_blob(&rec->cases, fn, arg);
    name_blob(&rec->out, fn, arg);
    name_blob(&rec->files, fn, arg);
}

static void name_req_blobs(const struct doc_req *req, bool with_base, doc_blob_fn *fn, void *arg)
{
    name_blob(&req->overlay, fn, arg);
    for (size_t p = 0; p < req->project_count; p++) {
        name_blob(&req->projects[p].bundle, fn, arg);
        if (with_base)
            name_blob(&req->projects[p].base.bundle, fn, arg);
    }
}

static void name_plan_blobs(const struct doc_plan *plan, doc_blob_fn *fn, void *arg)
{
    name_blob(&plan->setup.log, fn, arg);
    name_blob(&plan->recipe.ini, fn, arg);
}

void delta_each_blob(const struct delta *self, doc_blob_fn *fn, void *arg)
{
    if (self->req)
        name_req_blobs(self->req, true, fn, arg);
    for (size_t i = 0; i < self->base_count; i++)
        name_blob(&self->bases[i].bundle, fn, arg);
    for (size_t i = 0; i < self->source_count; i++)
        name_blob(&self->sources[i].bundle, fn, arg);
    for (size_t i = 0; i < self->plan_count; i++)
        name_plan_blobs(&self->plans[i], fn, arg);
    for (size_t i = 0; i < self->res_count; i++)
        name_rec_blobs(&self->res[i], fn, arg);
}

void doc_each_blob(const struct doc *self, doc_blob_fn *fn, void *arg)
{
    if (self->req)
        name_req_blobs(self->req, self->base_count == 0, fn, arg);
    if (self->base_count > 0)
        name_blob(&self->bases[self->base_count - 1].bundle, fn, arg);
    for (size_t p = 0; p < self->source_room; p++)
        if (self->sources[p])
            name_blob(&self->sources[p]->bundle, fn, arg);
    for (size_t i = 0; self->seal && i < self->seal->source_count; i++)
        name_blob(&self->seal->sources[i].bundle, fn, arg);
    if (self->req && !doc_is_final(self))
        name_blob(&self->req->secret, fn, arg);
    for (size_t p = 0; p < self->plan_room; p++)
        for (const struct doc_tree_plan *at = self->tree_plans[p]; at; at = at->next)
            name_plan_blobs(at->plan, fn, arg);
    for (size_t i = 0; self->seal && i < self->seal->plan_count; i++)
        name_plan_blobs(&self->seal->plans[i], fn, arg);
    owned_mem const struct doc_rec **all = doc_sorted_results(self);
    for (size_t i = 0; i < self->res_count; i++)
        name_rec_blobs(all[i], fn, arg);
    for (size_t i = 0; self->seal && i < self->seal->vec_count; i++)
        name_rec_blobs(&self->seal->vec[i], fn, arg);
}
