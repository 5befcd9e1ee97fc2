#include "node/doc/docs.h"

#include "proto/base/array.h"

unsigned docs_bucket(uint64_t id)
{
    return (unsigned)((id * UINT64_C(0x9e3779b97f4a7c15)) >> 56) % DOCS_BUCKETS;
}

void docs_count(struct docs_digests *self, uint64_t id, uint64_t digest)
{
    self->buckets[docs_bucket(id)] ^= digest;
}

uint64_t docs_root(const struct docs *self)
{
    const uint64_t *buckets = self->buckets(self->arg);
    uint64_t root = 0;
    for (size_t i = 0; i < DOCS_BUCKETS; i++)
        root ^= buckets[i];
    return root;
}

struct family {
    uint64_t number;
    uint64_t *ids;
    size_t count, capacity;
};

static void add_relative(void *arg, const struct docs_info *info)
{
    struct family *self = arg;
    if (id_family(info->id) == self->number && !info->is_gone)
        array_append(self->ids, self->count, self->capacity, info->id);
}

size_t docs_find_family(const struct docs *self, uint64_t id, uint64_t **out_owned)
{
    struct family family = {.number = id_family(id)};
    if (self->each_of_family)
        self->each_of_family(self->arg, id, add_relative, &family);
    else
        self->each(self->arg, add_relative, &family);
    *out_owned = family.ids;
    return family.count;
}

static bool is_missing(const struct docs *self, const struct hash *blob)
{
    return doc_hash_is_set(blob) && !self->has_blob(self->arg, blob);
}

static bool has_bundle(const struct docs *self, const struct doc *doc, uint32_t p)
{
    struct doc_project project;
    doc_project(doc, p, &project);
    return !is_missing(self, &project.bundle) && !is_missing(self, &project.base.bundle);
}

static bool may_be_cloned(const struct docs *self, const struct doc *doc, uint32_t p)
{
    const struct doc_source *source = doc_source(doc, p);
    return doc_is_uncloned(doc, p) ||
           (source && (!has_bundle(self, doc, p) || !doc->fence ||
                       ballot_compare(source->ballot, doc->fence->ballot) != 0));
}

bool docs_needs_secret(const struct docs *self, const struct doc *doc)
{
    if (!doc->req || !doc_hash_is_set(&doc->req->secret) || doc->cancel || doc_is_final(doc))
        return false;
    for (uint32_t p = 0; p < doc->req->project_count; p++)
        if (may_be_cloned(self, doc, p))
            return true;
    return doc->req->statuses || doc->req->env.count > 0;
}

bool docs_can_lead(const struct docs *self, const struct doc *doc)
{
    bool can_clone = !doc_hash_is_set(&doc->req->secret);
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        bool is_open = doc_is_uncloned(doc, p) || doc_source(doc, p);
        if (is_open ? !can_clone && (doc_is_uncloned(doc, p) || !has_bundle(self, doc, p))
                    : !has_bundle(self, doc, p) && !doc_project_is_complete(doc, p))
            return false;
    }
    return (!is_missing(self, &doc->req->overlay) || doc_is_complete(doc)) &&
           (doc->req->env.count == 0 || !is_missing(self, &doc->req->secret));
}
